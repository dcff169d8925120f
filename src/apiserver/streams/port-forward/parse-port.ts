const portMax = 65_535;

/** Parses a port number from 1 to 65535; undefined if it is invalid. */
export function parsePort(text: string): number | undefined {
  const port = /^\d{1,5}$/u.test(text) ? Number(text) : 0;
  return port >= 1 && port <= portMax ? port : undefined;
}
