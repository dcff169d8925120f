/** Stands in for `src/capabilities/volumes/linux/copier/mesh-links.ts`: the boards' links for copies, in memory. */
import type { CopyLink } from "#capabilities/volumes/board/transfer/ports.ts";
import type * as real from "#capabilities/volumes/linux/copier/mesh-links.ts";
import { Boot } from "./boot.ts";

export const copyPort: typeof real.copyPort = 10_061;

export const dialBoard: typeof real.dialBoard = async ({ name }) => {
  const boot = Boot.current;
  const link: CopyLink | undefined = await boot?.call(false, () => boot.machine.dial(name));
  if (link === undefined) throw new Error("no route to host");
  return link;
};

export const listenForCopies: typeof real.listenForCopies = async (_address, _credentials, accept) => {
  const boot = Boot.current;
  if (boot === undefined) throw new Error("only a board listens for copies");
  boot.accept = accept;
  return { port: copyPort, renew() {}, [Symbol.dispose]: () => (boot.accept = undefined) };
};
