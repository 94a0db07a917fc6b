/** Makes the page of each entry point. A declaration or a member is described in one place only. */
import { anchorOfMember, code, describe, isMethod, paragraphs } from "./Declarations.mjs"
import { isValue, membersOf, namedBy, placeOf } from "./Model.mjs"

const PREFACE = `\`npm run docs\` generates this page from the declarations. A type that several
[entry points](../README.md#entry-points) share is described on one page only.`

const WITH_EFFECT =
  `Some options link to the reference of the Promise API. Here, these options take the durations and
schemas of Effect, and a secret may be a \`Redacted\`.`

const NOTES = {
  "raftcache.md": WITH_EFFECT
}

const groupBy = (list, keyOf) => {
  const groups = new Map(list.map((each) => [keyOf(each), []]))
  for (const each of list) groups.get(keyOf(each)).push(each)
  return [...groups]
}

/** Gives each item its page, and the anchor that GitHub makes of its heading. */
const locate = ({ items, page }) => {
  const counts = new Map()
  const anchorOf = (heading) => {
    const anchor = heading.toLowerCase().replace(/\W/g, "")
    const count = counts.get(anchor) ?? 0
    counts.set(anchor, count + 1)
    return count === 0 ? anchor : `${anchor}-${count}`
  }
  return groupBy(items, ({ group }) => group).flatMap(([group, members]) => {
    anchorOf(group)
    return members.map((item) => ({ ...item, page, anchor: anchorOf(item.name) }))
  })
}

/** Types that inherit a member from one generic interface can give it different choices. */
const choicesOf = ({ type }) => type?.types?.every((each) => each.type === "literal") ? type : ""

const keyOf = (reflection) => `${placeOf(reflection)}:${reflection.name}:${choicesOf(reflection)}`

/** How much an interface takes from others. One that picks from another comes after all. */
const borrowing = ({ reflection }) =>
  reflection.extendedTypes?.some(({ name }) => name === "Omit" || name === "Pick")
    ? Number.MAX_SAFE_INTEGER
    : membersOf(reflection).filter((member) => member.inheritedFrom).length

/**
 * Returns the function that finds the item which describes a declaration or a member. That is on
 * the first page that has it, and there the interface that borrows the least.
 */
const homesOf = (pages) => {
  const homes = new Map()
  for (const items of pages) {
    for (const item of items.toSorted((a, b) => borrowing(a) - borrowing(b))) {
      for (const key of [item.reflection, ...membersOf(item.reflection)].map(keyOf)) {
        if (!homes.has(key)) homes.set(key, item)
      }
    }
  }
  return (reflection) => reflection.sources && homes.get(keyOf(reflection))
}

const linkTo = ({ anchor, name, page }, from) =>
  `[${name.split(".").at(-1)}](${page === from ? "" : page}#${anchor})`

/** The name of a member that `home` describes, with a link if the member is a method. */
const mentionOf = (member, { anchor, page }, from) =>
  isMethod(member)
    ? `[${code(member.name)}](${page === from ? "" : page}#${anchorOfMember(anchor, member)})`
    : code(member.name)

const bodyOf = (item, homeOf) => {
  const { page, reflection } = item
  if (homeOf(reflection) !== item) return `See ${linkTo(homeOf(reflection), page)}.`
  const groups = groupBy(membersOf(reflection), (member) => homeOf(member) ?? item)
  const own = groups.find(([home]) => home === item)?.[1] ?? []
  const shared = groups.filter(([home]) => home !== item).map(([home, members]) =>
    `${members.map((each) => mentionOf(each, home, page)).join(", ")} from ${linkTo(home, page)}`
  )
  const named = new Set([reflection, ...own].flatMap(namedBy).flatMap((it) => homeOf(it) ?? []))
  named.delete(item)
  return paragraphs(
    describe(item, own),
    shared.length > 0 && `It has ${shared.join("; ")}.`,
    named.size > 0 && `Types: ${[...named].map((home) => linkTo(home, page)).join(", ")}`
  )
}

/** Lists the functions of each group, then each type that has methods, and then the other types. */
const contentsOf = (items, homeOf) => {
  const methodsOf = ({ name, reflection }) =>
    /Options$|Settings$|^Tls$|Error$/.test(name) ? [] : membersOf(reflection).filter(isMethod)
  const links = (list) => list.map((item) => linkTo(item, item.page)).join(", ")
  return groupBy(items, ({ group }) => group).flatMap(([group, all]) => {
    const values = all.filter(isValue)
    const owners = all.filter((item) => methodsOf(item).length > 0)
    const types = all.filter((item) => !values.includes(item) && !owners.includes(item))
    return [
      `- **${group}**${values.length > 0 ? `: ${links(values)}` : ""}`,
      ...owners.map((item) => {
        const methods = methodsOf(item).map((it) => mentionOf(it, homeOf(it) ?? item, item.page))
        return `  - ${links([item])}: ${methods.join(", ")}`
      }),
      ...types.length > 0 ? [`  - Types: ${links(types)}`] : []
    ]
  }).join("\n")
}

/** Returns the name and the text of each page. */
export const pagesOf = (entries) => {
  const located = entries.map(locate)
  const homeOf = homesOf(located)
  return entries.map(({ name, page }, at) => [
    page,
    paragraphs(
      `# Reference of ${code(name)}`,
      PREFACE,
      NOTES[page],
      "## Contents",
      contentsOf(located[at], homeOf),
      groupBy(located[at], ({ group }) => group).flatMap(([group, items]) => [
        `## ${group}`,
        ...items.flatMap((item) => [`### ${item.name}`, bodyOf(item, homeOf)])
      ])
    ) + "\n"
  ])
}
