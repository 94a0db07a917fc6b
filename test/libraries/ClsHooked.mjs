/** cls-hooked, in which Sequelize 6 and typeorm-transactional keep the current transaction. */
import { createNamespace, destroyNamespace } from "cls-hooked"
import asyncHooks from "node:async_hooks"
import { onTestFinished, vi } from "vitest"

/** Returns a namespace for one test. cls-hooked itself never disables its hook. */
export const namespaceOfTest = () => {
  const createHook = vi.spyOn(asyncHooks, "createHook")
  const namespace = createNamespace("test")
  const hook = createHook.mock.results[0].value
  createHook.mockRestore()
  onTestFinished(() => {
    hook.disable()
    destroyNamespace("test")
  })
  return namespace
}
