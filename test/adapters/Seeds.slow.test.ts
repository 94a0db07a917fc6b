import { findPlantedBugs, passSeeds } from "./Simulated.js"

passSeeds(200)
findPlantedBugs(200)
