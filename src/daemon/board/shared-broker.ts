import { readFile } from "node:fs/promises";
import type { InitOptions } from "#cli/cli-actions.ts";
import { type Endpoint, parseEndpoint } from "#lib/endpoint.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { Board } from "#platform/board/board.ts";
import type { TlsCredentials } from "#platform/mqtt/tls-credentials.ts";
import type { SharedBroker } from "#protocol/join-exchange.ts";

/** Returns the settings for connecting to the fleet's shared broker; undefined if each voter has its own. */
export function sharedBrokerOf({
  identity,
  credentials,
}: Board):
  | { readonly broker: Endpoint; readonly fleetCaPem: string; readonly credentials: () => TlsCredentials }
  | undefined {
  const { sharedBroker } = identity;
  if (sharedBroker === undefined) return undefined;
  const broker = parseEndpoint(sharedBroker.url.slice("mqtts://".length));
  if (broker === undefined) throw new UsageError(`identity.json: ${sharedBroker.url} is not the URL of a broker`);
  // The broker's certificate may come from another CA; voters are still verified with the fleet's CA.
  const { caPem } = credentials.current;
  const forBroker = (): TlsCredentials => ({ ...credentials.current, caPem: sharedBroker.caPem ?? caPem });
  let shown = forBroker();
  credentials.onChange(() => {
    shown = forBroker();
  });
  return { broker, fleetCaPem: caPem, credentials: () => shown };
}

/** Reads the shared broker's URL and CA. Throws `UsageError` if the CA file is unreadable or has no certificate. */
export async function readSharedBroker({ mqtt }: Pick<InitOptions, "mqtt">): Promise<SharedBroker | undefined> {
  if (mqtt === undefined) return undefined;
  const { url, caFile } = mqtt;
  if (caFile === undefined) return { url };
  try {
    const caPem = await readFile(caFile, "utf8");
    if (!caPem.includes("-----BEGIN CERTIFICATE-----")) throw new UsageError("it holds no certificate");
    return { url, caPem };
  } catch (cause) {
    throw new UsageError(`--mqtt-ca ${caFile} cannot be used (${messageOf(cause)}): give the broker's CA as PEM`, {
      cause,
    });
  }
}
