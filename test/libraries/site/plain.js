// Asks the source without `fetch`, which Next.js would cache.
import { get } from "node:http"

export const plain = (id) =>
  new Promise((done, fail) =>
    get(`${process.env.SOURCE}/${id}`, (response) => {
      let text = ""
      response.on("data", (part) => text += part)
        .on("end", () => response.statusCode === 200 ? done(text) : fail(new Error("the source has failed")))
    }).on("error", fail)
  )
