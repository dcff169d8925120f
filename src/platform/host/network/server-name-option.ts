import { isIP } from "node:net";

/** TLS options that name the server in the handshake, because firewalls and routers decide by that name. */
export function serverNameOption(host: string): { readonly servername?: string } {
  return isIP(host) === 0 ? { servername: host } : {};
}
