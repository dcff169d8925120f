/** The board's name servers, for its own programs and for pods. */
import { networkInterfaces } from "node:os";
import { parseResolvConf } from "../../../lib/resolv-conf.ts";
import { kernelText } from "../measurements/kernel-text.ts";

export interface BoardResolvers {
  /** `/etc/resolv.conf` */
  readonly own: string;
  /** The same for pods: a stub on loopback is out of their reach, and systemd keeps the servers behind its own elsewhere. */
  readonly forPods: string;
  /** Names and indexes of the interfaces that link-local servers in `own` are on. */
  readonly interfaces: readonly (readonly [string, number])[];
}

export function readBoardResolvers(root = "/"): BoardResolvers {
  // Synchronous: a file that is read every few seconds stays in memory, and a promise would wake other threads.
  const own = kernelText(`${root}etc/resolv.conf`);
  const { nameservers } = parseResolvConf(own);
  const isStub = nameservers.length > 0 && nameservers.every((server) => /^(127\.|::1$)/.test(server));
  const forPods = (isStub && kernelText(`${root}run/systemd/resolve/resolv.conf`)) || own;
  return { own, forPods, interfaces: interfacesOf(nameservers) };
}

/** Asks the kernel only if a server's address names an interface. */
function interfacesOf(nameservers: readonly string[]): BoardResolvers["interfaces"] {
  const names = nameservers.flatMap((server) => server.split("%").slice(1));
  if (names.length === 0) return [];
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
    const index = addresses.find(({ scopeid }) => scopeid)?.scopeid;
    return index !== undefined && names.includes(name) ? [[name, index] as const] : [];
  });
}
