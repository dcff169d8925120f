/** Addresses with a port, such as `10.99.0.1:8883`. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Reads `10.99.0.1:8883`; undefined for anything else. */
export function parseEndpoint(text: string): Endpoint | undefined {
  const [, host, digits] = /^([A-Za-z0-9.-]+):(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  return host === undefined || port < 1 || port > 65_535 ? undefined : { host, port };
}

export function formatEndpoint({ host, port }: Endpoint): string {
  return `${host}:${port}`;
}

/** Returns the host part of a valid `host:port` text. */
export function hostOf(endpoint: string): string {
  return endpoint.slice(0, endpoint.lastIndexOf(":"));
}

export function portOf(endpoint: string): number {
  return Number(endpoint.slice(endpoint.lastIndexOf(":") + 1));
}

/** Formats a name or an address of either family with a port: `192.168.1.50:80` or `[fd00::5]:80`. */
export function joinHostAndPort(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
