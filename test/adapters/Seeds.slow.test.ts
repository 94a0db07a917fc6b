import { findPlantedBugs, passSeeds } from "./Simulated.ts"

passSeeds(200)
findPlantedBugs(200)
