/** The event loop of this process, as a service. */
import * as Background from "../service/Background.js"
import type { EventLoop } from "../service/EventLoop.js"
import { scheduleTask } from "./ImmediateScheduler.js"
import { after, afterIo, monotonicMillis, nowMillis, soon } from "./SystemTime.js"

export const service: EventLoop["Service"] = {
  nowMillis,
  monotonicMillis,
  soon,
  afterIo,
  background: (work) => scheduleTask(work, Background.PRIORITY),
  after
}
