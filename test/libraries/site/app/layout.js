export default function Layout({ children }) {
  return <html><body><i>{`build=${process.env.BUILD};`}</i>{children}</body></html>
}
