import { passSeeds } from "./Simulated.ts"

passSeeds(3)
