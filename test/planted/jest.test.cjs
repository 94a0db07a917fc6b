const { test } = require("@jest/globals")

require("./Suite.cjs")((name, run) => test(name, run, 600_000), 2)
