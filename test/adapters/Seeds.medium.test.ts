import { passSeeds } from "./Simulated.js"

passSeeds(3)
