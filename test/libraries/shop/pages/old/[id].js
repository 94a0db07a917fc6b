import { plain } from "../../../site/plain.js"
import { builtIn, secondsOf } from "../../rows.js"

export const getStaticPaths = () => ({
  paths: builtIn("old").map((id) => `/old/${id}`),
  fallback: "blocking"
})
export const getStaticProps = async ({ params: { id } }) => {
  const [text, revalidate] = [await plain(id), secondsOf(id)]
  if (text.endsWith("missing")) return { notFound: true, revalidate }
  if (text.endsWith("moved")) return { redirect: { destination: "/", permanent: false }, revalidate }
  return { props: { text }, revalidate }
}
export default function Page({ text }) {
  return <p>{text}</p>
}
