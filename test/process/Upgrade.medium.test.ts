/** A rolling upgrade from the last release. OlderUpgrades.slow.test.ts has the others. */
import { afterEach } from "@effect/vitest"
import { cleanUp } from "./Cluster.js"
import { testUpgradeFrom } from "./UpgradeWithClients.js"

afterEach(cleanUp)

testUpgradeFrom("726266f5", { hasSameLevel: true })
