/**
 * Small programs, each with what Redis 7.0 makes of it, in the words of `resultOf` (Running.ts).
 * They follow `PRELUDE`, whose function `all` joins any values.
 */
export const PRELUDE = `local function all(...) local s = "" for i = 1, select("#", ...) do ` +
  `s = s .. (i > 1 and " " or "") .. tostring((select(i, ...))) end return s end `

export const examples: Readonly<Record<string, ReadonlyArray<readonly [string, string]>>> = {
  "expressions": [
    ["return 1 + 2 * 3 ^ 2 / 3 - -2 ^ 2", "11"],
    [
      "return all(7 % 3, -7 % 3, 7 % -3, 5.5 % 2, 1 / 0, -1 / 0, 0 / 0, 1e15, 0.1, 2 ^ 53)",
      "1 2 -2 1.5 inf -inf -nan 1e+15 0.1 9.007199254741e+15"
    ],
    [
      `return all("10" + 5, "0x10" * 1, " 1e1 " - 0, -"2", 1 .. 2, 1.5 .. "")`,
      "15 16 10 -2 12 1.5"
    ],
    [
      "return all(nil and 1, false or nil, 1 and 2, nil or false or 3, not nil, not 0, 1 and nil or 4)",
      "nil nil 2 3 true false 4"
    ],
    [
      `return all(1 < 2, 2 <= 2, "a" < "b", "Z" > "a", "" >= "", 1 == "1", {} == {}, 0 / 0 ~= 0 / 0)`,
      "true true true false true false false true"
    ],
    [
      "return all(\"a\\tb\\65\\0651\\\\\\\"\" == 'a\\9bAA1\\\\\"', #\"\\z\", [==[\\n]]]==], #[[\nx\n]]) --[[ c ]] -- d",
      "true 1 \\n]] 2"
    ]
  ],
  "variables": [
    ["local a, b, c = 1, 2 a, b, c = b, a return all(a, b, c)", "2 1 nil"],
    [`local t, i = {}, 1 t[i], i = "x", 2 i, t[i] = 3, "y" return all(t[1], t[2], i)`, "x y 3"],
    ["local x = 1 do local x = x + 1 end local x = x + 10 return x", "11"],
    [`local a, b = 1, 2, error("evaluated")`, "error: user_script:1: evaluated"],
    [
      "local f = {} for i = 1, 2 do f[i] = function() i = i + 10 return i end end return all(f[1](), f[1](), f[2]())",
      "11 21 12"
    ],
    [
      "local f while true do local x = 5 f = function() return x end break end local y = 6 return f()",
      "5"
    ],
    [
      "local f, n = {}, 0 repeat local x = n n = n + 1 f[n] = function() return x end until x == 1 return all(f[1](), f[2]())",
      "0 1"
    ],
    [
      "local n = 0 local function outer() return function() n = n + 1 end end outer()() outer()() return n",
      "2"
    ],
    [
      `local f pcall(function() local x = 7 f = function() return x end error("e") end) return f()`,
      "7"
    ]
  ],
  "control": [
    [
      `local s = "" for i = 3, 1, -1 do s = s .. i end for i = 1, 0 do s = "never" end for i = "1", 2, 0.5 do s = s .. " " .. i end return s`,
      "321 1 1.5 2"
    ],
    [
      `local s = "" for i = 1, 3 do if i == 1 then s = s .. "a" elseif i == 2 then s = s .. "b" else s = s .. "c" end end return s`,
      "abc"
    ],
    [
      `local s = "" for i, v in ipairs({ "a", "b", nil, "d" }) do s = s .. i .. v end return s`,
      "1a2b"
    ],
    [
      "local t, n = { 1, 2, a = 3, b = 4 }, 0 for k, v in pairs(t) do t[k] = nil n = n + v end return all(n, next(t))",
      "10 nil"
    ]
  ],
  "functions": [
    ["local function f() return 1, 2 end return all(f(), (f()), f())", "1 1 1 2"],
    [
      `local function f(a, ...) local b, c = ... return select("#", ...), c, ... end return all(f(1, 2, nil))`,
      "2 nil 2 nil"
    ],
    [`local function f(...) return arg.n, arg[2] end return all(f("a", "b"))`, "2 b"],
    [
      `local function f(n) if n == 0 then return "done" end return f(n - 1) end return f(30000)`,
      "done"
    ],
    [
      `local t = { n = 1, u = {} } function t:add(k) return self.n + k end function t.u.f(s) return s end return all(t:add(2), t.u.f "x", #t.u.f { 1 })`,
      "3 x 1"
    ]
  ],
  "tables": [
    [
      "return all(#{ 1, nil, 3 }, #{ 1, nil }, #{ nil, nil, 3, nil }, #{ n = 1 }, #{ [1] = 1, [2] = 2 }, #{ unpack({}, 1, 3) })",
      "3 1 0 0 2 0"
    ],
    [
      "local t = {} t[1] = 1 t[2] = 2 t[4] = 4 local u = {} u[4] = 4 u[1] = 1 return all(#t, #u)",
      "4 1"
    ],
    ["local t = {} for i = 100, 1, -1 do t[i] = i end return all(#t, next(t))", "100 1 1"],
    [
      `local t = { [1.5] = "a", [true] = "b", ["1"] = "c", [1] = "d", [0] = "e" } return all(t[1.5], t[true], t["1"], t[1], t[-0])`,
      "a b c d e"
    ],
    [`return all(#{ 0, unpack({}, 1, 120) }, select("#", unpack({}, 1, 7990)))`, "1 7990"]
  ],
  "metatables": [
    [
      `local t = setmetatable({}, { __index = setmetatable({ a = 1 }, { __index = function(_, k) return k .. "!" end }) }) return all(t.a, t.b, rawget(t, "a"))`,
      "1 b! nil"
    ],
    [
      "local log = {} local t = setmetatable({ a = 1 }, { __newindex = log }) t.a = 2 t.b = 3 return all(t.a, t.b, log.b)",
      "2 nil 3"
    ],
    [
      `local t = setmetatable({}, { __add = function(a, b) return type(a) end, __unm = function() return "neg" end, __concat = function(a, b) return type(a) .. type(b) end }) return all(t + 1, 1 + t, -t, "a" .. 1 .. t, t .. 1 .. 2)`,
      "table number neg anumbertable tablestring"
    ],
    [
      "local m = { __eq = function() return 1 end, __lt = function() return nil end } local a, b = setmetatable({}, m), setmetatable({}, m) return all(a == b, a ~= b, a < b, a <= b, a == {}, rawequal(a, b))",
      "true false false true false false"
    ],
    [
      `local t = setmetatable({}, { __call = function(self, x) return x, 2 end, __tostring = function() return "it" end, __len = error }) return all(tostring(t), #t, t(1))`,
      "it 0 1 2"
    ],
    [
      `local t = setmetatable({}, { __metatable = "mine" }) return all(getmetatable(t), pcall(setmetatable, t, {}))`,
      "mine false cannot change a protected metatable"
    ],
    [
      "local t = {} setmetatable(t, { __index = t }) return t.x",
      "error: user_script:1: loop in gettable"
    ]
  ],
  "the base library": [
    [
      `return all(tonumber("0x1F"), tonumber("1e"), tonumber(""), tonumber(" 5 "), tonumber("z", 36), tonumber("8", 8), tonumber("-1", 2), tonumber({}))`,
      "31 nil nil 5 35 nil 1.844674407371e+19 nil"
    ],
    [`return all(select(-1, "a", "b"), select(2, "a", "b"), select(5, "a"))`, "b b"],
    [`return all(pcall(error, { err = "a command's" }))`, "false a command's"],
    ["return all(pcall(error))", "false nil"],
    [
      `return all(xpcall(function() error("e", 0) end, function(e) return e .. "!" end))`,
      "false e!"
    ],
    ["return all(xpcall(error, error))", "false error in error handling"],
    ["local function f() error(\"two\", 2) end\nf()", "error: user_script:2: two"],
    ["return all(assert(1, 2), pcall(assert, false))", "1 false assertion failed!"],
    [`assert(nil, "why")`, "error: user_script:1: why"],
    ["return all(_G._G == _G, _G.type == type, _VERSION)", "true true Lua 5.1"]
  ],
  "errors at run time": [
    [`return ({})["a\\0b"].c`, "error: user_script:1: attempt to index field 'a' (a nil value)"],
    ["local x return x.y", "error: user_script:1: attempt to index local 'x' (a nil value)"],
    [
      "local t = { a = {} } t.a.b.c = 1",
      "error: user_script:1: attempt to index field 'b' (a nil value)"
    ],
    ["local t = {} t[1]()", "error: user_script:1: attempt to call field '?' (a nil value)"],
    ["local t = {} t:m()", "error: user_script:1: attempt to call method 'm' (a nil value)"],
    [
      "local u local function f() return u + 1 end f()",
      "error: user_script:1: attempt to perform arithmetic on upvalue 'u' (a nil value)"
    ],
    [
      `local t = {} return "a" .. t .. "b"`,
      "error: user_script:1: attempt to concatenate local 't' (a table value)"
    ],
    [`return 1 < "2"`, "error: user_script:1: attempt to compare number with string"],
    ["return {} <= {}", "error: user_script:1: attempt to compare two table values"],
    ["return #5", "error: user_script:1: attempt to get length of a number value"],
    ["local t = {} t[nil] = 1", "error: user_script:1: table index is nil"],
    ["return { [0 / 0] = 1 }", "error: user_script:1: table index is NaN"],
    [`for i = 1, "x" do end`, "error: user_script:1: 'for' limit must be a number"],
    ["for k in 5 do end", "error: user_script:1: attempt to call a number value"],
    [
      "for k in next, 5 do end",
      "error: user_script:1: bad argument #1 to '(for generator)' (table expected, got number)"
    ],
    [`return next({}, "absent")`, "error: invalid key to 'next'"],
    [
      "local t = { f = tonumber } t:f(99)",
      "error: user_script:1: calling 'f' on bad self (string expected, got table)"
    ],
    [
      "local t = { f = select } t:f()",
      "error: user_script:1: calling 'f' on bad self (number expected, got table)"
    ],
    ["return unpack({}, 1, 8000)", "error: user_script:1: too many results to unpack"],
    [
      "ipairs()",
      "error: user_script:1: bad argument #1 to 'ipairs' (table expected, got no value)"
    ],
    ["local function f() return 1 + f() end f()", "error: user_script:1: stack overflow"],
    [
      "local t = setmetatable({}, { __index = function(t, k) return t[k] end }) return t.x",
      "error: user_script:1: C stack overflow"
    ]
  ],
  "globals": [
    [
      "return x",
      "error: user_script:1: Script attempted to access nonexistent global variable 'x'"
    ],
    [
      "return _G.x",
      "error: user_script:1: Script attempted to access nonexistent global variable 'x'"
    ],
    ["x = 1", "error: user_script:1: Attempt to modify a readonly table"],
    ["function f() end", "error: user_script:1: Attempt to modify a readonly table"],
    [`rawset(_G, "x", 1)`, "error: Attempt to modify a readonly table"],
    ["setmetatable(_G, nil)", "error: Attempt to modify a readonly table"],
    [`getmetatable("").__index = nil`, "error: user_script:1: Attempt to modify a readonly table"]
  ],
  "errors of syntax": [
    ["return 1 +", "syntax: user_script:1: unexpected symbol near '<eof>'"],
    ["x = = 1", "syntax: user_script:1: unexpected symbol near '='"],
    ["local 1", "syntax: user_script:1: '<name>' expected near '1'"],
    [
      "if true then\n\nreturn 1",
      "syntax: user_script:3: 'end' expected (to close 'if' at line 1) near '<eof>'"
    ],
    [`return "abc`, "syntax: user_script:1: unfinished string near '<eof>'"],
    ["return \"a\n\"", `syntax: user_script:1: unfinished string near '"a'`],
    ["return \"\\300\"", `syntax: user_script:1: escape sequence too large near '"'`],
    ["return [[ x", "syntax: user_script:1: unfinished long string near '<eof>'"],
    ["return [=x", "syntax: user_script:1: invalid long string delimiter near '[='"],
    ["--[[ x", "syntax: user_script:1: unfinished long comment near '<eof>'"],
    ["return 1.2.3", "syntax: user_script:1: malformed number near '1.2.3'"],
    ["return 1 x()", "syntax: user_script:1: '<eof>' expected near 'x'"],
    ["break", "syntax: user_script:1: no loop to break near '<eof>'"],
    ["(1) = 2", "syntax: user_script:1: syntax error near '='"],
    ["local a a", "syntax: user_script:1: '=' expected near '<eof>'"],
    ["for i do end", "syntax: user_script:1: '=' or 'in' expected near 'do'"],
    [
      "local function f() return ... end",
      "syntax: user_script:1: cannot use '...' outside a vararg function near '...'"
    ],
    [
      "type\n(1)",
      "syntax: user_script:2: ambiguous syntax (function call x new statement) near '('"
    ],
    ["return a:b", "syntax: user_script:1: function arguments expected near '<eof>'"]
  ]
}

const BOUNDARY = "attempt to yield across metamethod/C-call boundary"

const resuming = (body: string): string =>
  `return all(coroutine.resume(coroutine.create(function() ${body} end)))`

export const coroutineExamples: ReadonlyArray<readonly [string, string]> = [
  [
    `local c = coroutine.create(function(...) return all(...), coroutine.yield(1, nil, 2) end)
     return all(all(coroutine.resume(c, "a", nil)), coroutine.status(c),
       all(coroutine.resume(c, 3, 4)), coroutine.status(c), coroutine.resume(c))`,
    "true 1 nil 2 suspended true a nil 3 4 dead false cannot resume dead coroutine"
  ],
  [
    `local function walk(n) if n > 0 then walk(n - 1) coroutine.yield(n) walk(n - 1) end end
     local s = "" for n in coroutine.wrap(function() walk(3) end) do s = s .. n end return s`,
    "1213121"
  ],
  [
    `local outer outer = coroutine.create(function()
       local seen = coroutine.wrap(function()
         coroutine.yield(all(coroutine.status(outer), coroutine.resume(outer)))
       end)()
       return seen, coroutine.running() == outer, coroutine.resume(outer)
     end)
     return all(type(outer), coroutine.running(), coroutine.resume(outer))`,
    "thread nil true normal false cannot resume normal coroutine true false " +
    "cannot resume running coroutine"
  ],
  [
    `local next = coroutine.wrap(function()
       local n = 0 coroutine.yield(function() n = n + 1 end) return coroutine.yield(n)
     end)
     local add = next() add() add() return all(next(), next(5, 6))`,
    "2 5 6"
  ],
  [resuming(`error("a")`), "false user_script:1: a"],
  [resuming(`error("a", 2)`), "false a"],
  [resuming(`error("a", 3)`), "false a"],
  [resuming("return pcall(coroutine.yield)"), `true false ${BOUNDARY}`],
  [resuming("for _ in function() coroutine.yield() end do end"), `false ${BOUNDARY}`],
  [resuming("return setmetatable({}, { __index = coroutine.yield }).a"), `false ${BOUNDARY}`],
  [resuming("table.sort({ 1, 2 }, function() coroutine.yield() end)"), `false ${BOUNDARY}`],
  ["return all(pcall(coroutine.yield))", `false ${BOUNDARY}`],
  [
    `return all(pcall(function() coroutine.wrap(function() error("a") end)() end))`,
    "false user_script:1: user_script:1: a"
  ],
  [
    "local function f() coroutine.wrap(f)() end return select(2, pcall(f)):sub(-16)",
    "C stack overflow"
  ],
  [
    "return all(pcall(coroutine.create, type)) .. all(pcall(coroutine.status, {}))",
    "false bad argument #1 to '?' (Lua function expected)" +
    "false bad argument #1 to '?' (coroutine expected)"
  ]
]
