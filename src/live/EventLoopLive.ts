/** The event loop of this process, as a service. */
import * as Background from "../service/Background.ts"
import type { EventLoop } from "../service/EventLoop.ts"
import { scheduleTask } from "./ImmediateScheduler.ts"
import { after, afterIo, monotonicMillis, nowMillis, soon } from "./SystemTime.ts"

export const service: EventLoop["Service"] = {
  nowMillis,
  monotonicMillis,
  soon,
  afterIo,
  background: (work) => scheduleTask(work, Background.PRIORITY),
  after
}
