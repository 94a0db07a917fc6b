/** Runs everything: `node main.js FOLDER PORT`, where the folder takes the data. */
import * as Caches from "./Caches.js"
import * as Machines from "./Machines.js"
import * as Simulations from "./Simulations.js"

const [data, port] = process.argv.slice(2) as [string, string]

await Caches.run()
await Machines.run(data, `n1=127.0.0.1:${port}`)
await Simulations.run()

console.log("passed")
