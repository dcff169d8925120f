import { lookup, Resolver } from "node:dns/promises";
import { hasErrorCode, messageOf } from "#lib/errors.ts";

/**
 * Returns the IPv4 addresses of a host, as the pods' name server has them. The system's resolver is asked only for names
 * that this server lacks, such as those of multicast DNS: while it waits, it occupies a thread that the disk needs too.
 */
export async function lookUpHost(host: string, nameServer: string | undefined): Promise<readonly string[]> {
  const askSystem = async () => (await lookup(host, { family: 4, all: true })).map(({ address }) => address);
  try {
    if (nameServer === undefined) return await askSystem();
    const resolver = new Resolver({ timeout: 3_000, tries: 2 });
    resolver.setServers([nameServer]);
    return await resolver.resolve4(host).catch((error: unknown) => {
      const mayBeLocal = hasErrorCode(error, "ENOTFOUND") || !host.includes(".") || host.endsWith(".local");
      if (mayBeLocal) return askSystem();
      throw error;
    });
  } catch (error) {
    const message = `cannot find the address of ${host} (${messageOf(error)}): check spec.url and the board's uplink`;
    throw new Error(message, { cause: error });
  }
}
