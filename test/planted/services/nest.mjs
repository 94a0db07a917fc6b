// As the compiler leaves it: the decorators are calls.
// oxlint-disable no-unassigned-import, no-extraneous-class -- as every service of NestJS
import "reflect-metadata"
import { Controller, Get, Inject, Module } from "@nestjs/common"
import { NestFactory } from "@nestjs/core"
import Redis from "ioredis"
class Visits {
  constructor(redis) {
    this.redis = redis
  }
  async count() {
    return { visits: await this.redis.incr("visits") }
  }
}
Inject("redis")(Visits, undefined, 0)
Get()(Visits.prototype, "count", Object.getOwnPropertyDescriptor(Visits.prototype, "count"))
Controller()(Visits)
class App {}
Module({
  controllers: [Visits],
  providers: [{
    provide: "redis",
    useFactory: () => new Redis(process.env.REDIS_URL).on("error", () => {})
  }]
})(App)
const app = await NestFactory.create(App)
app.enableShutdownHooks()
await app.listen(process.env.PORT, process.env.HOST)
