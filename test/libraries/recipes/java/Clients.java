import io.lettuce.core.RedisClient;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Consumer;
import redis.clients.jedis.HostAndPort;

/** The clients of Jedis and Lettuce, like those of clients.mjs. The recipes are from the manual. */
public class Clients {
  static final ExecutorService threads = Executors.newCachedThreadPool();

  static void report(String name, String kind, String details) {
    var at = System.currentTimeMillis();
    System.err.println("{\"name\":\"%s\",\"kind\":\"%s\",\"at\":%d%s}".formatted(name, kind, at, details));
  }

  static void keepWriting(String name, int pauseMillis, Consumer<String> write) {
    report(name, "writer", "");
    threads.submit(() -> {
      for (var next = 0;; next++, Thread.sleep(pauseMillis)) {
        var serial = String.valueOf(next);
        var began = ",\"began\":" + System.currentTimeMillis();
        threads.execute(() -> {
          try {
            write.accept(serial);
            report(name, "ok", began + ",\"serial\":" + serial);
          } catch (RuntimeException error) {
            var text = error.toString().replaceAll("[^\\w .:]", " ");
            report(name, "failed", began + ",\"error\":\"" + text + "\"");
          }
        });
      }
    });
  }

  static Consumer<String> receiver(String name) {
    report(name, "receiver", "");
    return (time) -> report(name, "ok", ",\"began\":" + time);
  }

  static void jedis(List<String> nodes, String password, int pauseMillis) {
    var sentinels = new LinkedHashSet<>(nodes.stream().map(HostAndPort::from).toList());
    var jedis = JedisRecipe.connect(sentinels, password);
    keepWriting("Jedis, Sentinel", pauseMillis, (serial) -> jedis.rpush("Jedis, Sentinel", serial));
    var heard = receiver("Jedis, Sentinel, subscriber");
    threads.submit(() -> {
      JedisRecipe.listen(JedisRecipe.connect(sentinels, password), "news", heard);
      return null;
    });
  }

  static void lettuce(String name, RedisClient lettuce, int pauseMillis) {
    var commands = lettuce.connect().sync();
    keepWriting(name, pauseMillis, (serial) -> commands.rpush(name, serial));
    var received = receiver(name + ", subscriber");
    var subscriber = lettuce.connectPubSub();
    subscriber.addListener(new RedisPubSubAdapter<>() {
      public void message(String channel, String time) { received.accept(time); }
    });
    subscriber.sync().subscribe("news");
  }

  /**
   * The arguments are the pause between two writes in milliseconds, and the nodes. With PROXY_URL,
   * only Lettuce runs, with that URL and the default options.
   */
  public static void main(String[] words) {
    var pauseMillis = Integer.parseInt(words[0]);
    var nodes = List.of(words).subList(1, words.length);
    var password = System.getenv("REDIS_PASSWORD");
    var url = System.getenv("PROXY_URL");
    if (url == null) {
      jedis(nodes, password, pauseMillis);
      lettuce("Lettuce, Sentinel", LettuceRecipe.connect(nodes, password), pauseMillis);
    } else {
      lettuce("Lettuce", RedisClient.create(url), pauseMillis);
    }
    System.out.println("started");
  }
}
