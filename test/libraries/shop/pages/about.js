import { secret } from "../rows.js"

export const getStaticProps = () => ({ props: { text: secret() } })
export default function Page({ text }) {
  return <p>{text}</p>
}
