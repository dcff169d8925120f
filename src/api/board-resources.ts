/**
 * Whether a board itself reports this extended resource, and hands it to its containers. Such resources are in Bramble's
 * subdomains; people advertise all others.
 */
export function isBoardResource(name: string): boolean {
  return name.includes(".bramble.io/");
}
