/** The board's name servers, for its own programs and for pods. */
import { networkInterfaces } from "node:os";
import { parseResolvConf } from "#lib/resolv-conf.ts";
import { readKernelFile } from "../measurements/kernel-text.ts";

export interface BoardResolvers {
  /** The content of `/etc/resolv.conf`. */
  readonly own: string;
  /** The resolv.conf for pods. Pods cannot reach a loopback stub, so systemd-resolved's upstream servers replace it. */
  readonly forPods: string;
  /** The name and index of each interface that a link-local name server in `own` uses. */
  readonly interfaces: readonly (readonly [string, number])[];
}

export function readBoardResolvers(root = "/"): BoardResolvers {
  // Read synchronously: the file stays in the page cache, and an asynchronous read would wake other threads.
  const own = readKernelFile(`${root}etc/resolv.conf`);
  const { nameservers } = parseResolvConf(own);
  const isStub = nameservers.length > 0 && nameservers.every((server) => /^(127\.|::1$)/.test(server));
  const forPods = (isStub && readKernelFile(`${root}run/systemd/resolve/resolv.conf`)) || own;
  return { own, forPods, interfaces: findScopeInterfaces(nameservers) };
}

/** Looks up the index of each interface that a name server's address names after `%`. */
function findScopeInterfaces(nameservers: readonly string[]): BoardResolvers["interfaces"] {
  const names = nameservers.flatMap((server) => server.split("%").slice(1));
  if (names.length === 0) return [];
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
    const index = addresses.find(({ scopeid }) => scopeid)?.scopeid;
    return index !== undefined && names.includes(name) ? [[name, index] as const] : [];
  });
}
