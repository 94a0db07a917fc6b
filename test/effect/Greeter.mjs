/** An entry file for ClusterTest.medium.test.ts. */
import { createServer } from "node:http"

createServer((_, response) => response.end(process.env.HOSTNAME)).listen(process.env.PORT)
