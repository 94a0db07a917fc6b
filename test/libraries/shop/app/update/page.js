export { default } from "../../../site/app/update/page.js"
