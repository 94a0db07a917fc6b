/*
 * Preloaded into a node, this library replaces fdatasync by the wait that a slow disk would cause.
 * The bytes that a file has gained since its last sync queue for the throughput of one device, and
 * then the sync takes a fixed time. Nothing is really synced, so the real disk does not matter.
 *
 * Define BYTES_PER_SECOND and SYNC_SECONDS when you compile it.
 */
#include <pthread.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SLOTS 4096

/* The state of each file at its last sync, by a hash of its inode. */
static struct stat synced[SLOTS];
static double idle_from;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static double now_seconds(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

int fdatasync(int handle) {
  struct stat file;
  if (fstat(handle, &file) != 0) return -1;

  pthread_mutex_lock(&lock);
  struct stat *before = &synced[file.st_ino % SLOTS];
  int is_known = file.st_ino == before->st_ino && file.st_size >= before->st_size;
  double bytes = file.st_size - (is_known ? before->st_size : 0);
  *before = file;
  double now = now_seconds();
  if (idle_from < now) idle_from = now;
  idle_from += bytes / BYTES_PER_SECOND;
  double wait_seconds = idle_from - now + SYNC_SECONDS;
  pthread_mutex_unlock(&lock);

  usleep(wait_seconds * 1e6);
  return 0;
}
