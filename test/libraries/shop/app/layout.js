import Link from "next/link"

export default function Layout({ children }) {
  return <html><body><Link href="/item/linked">next</Link>{children}</body></html>
}
