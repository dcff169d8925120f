/**
 * Whether boards report this extended resource themselves, and give it to their containers. Such resources are in
 * Bramble's subdomains; users advertise all others.
 */
export function isBoardResource(name: string): boolean {
  return name.includes(".bramble.io/");
}
