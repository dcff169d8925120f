/** Release 0.9.0 takes an address for a Service's own only if the condition has exactly this message. */
export function lanAddressMessage(address: string): string {
  return `one board at a time answers for ${address}`;
}
