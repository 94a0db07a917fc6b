import { postOf } from "../../rows.js"

export const getStaticPaths = () => ({ paths: ["/note/empty", "/note/missing"], fallback: false })
export const getStaticProps = ({ params: { how } }) =>
  postOf(how) ? { props: { text: postOf(how) } } : { notFound: true }
export default function Page({ text }) {
  return <p>{text}</p>
}
