export { default } from "../../../site/pages/api/again.js"
