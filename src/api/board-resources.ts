/**
 * Whether boards report and allocate this extended resource themselves. That is true for names in subdomains of
 * `bramble.io`; users advertise all other extended resources.
 */
export function isBoardResource(name: string): boolean {
  return name.includes(".bramble.io/");
}
