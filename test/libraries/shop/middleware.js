import { NextResponse } from "next/server"
import pages from "./cache.mjs"

export async function middleware({ nextUrl: { pathname }, url }) {
  if (pathname === "/from-edge") await pages.invalidate(["any"])
  if (pathname.startsWith("/alias/")) {
    return NextResponse.rewrite(new URL(pathname.replace("alias", "item"), url))
  }
}
