/**
 * Returns advice to add to a failed connection's message, or an empty text. Since macOS 15, a program that lacks the
 * permission for the LAN gets the same error as for a board without power.
 */
export function localNetworkHint(failure: string): string {
  if (process.platform !== "darwin" || !/EHOSTUNREACH|No route to host/i.test(failure)) return "";
  return "; on a Mac, also allow your terminal or editor in System Settings > Privacy & Security > Local Network, and start it again";
}
