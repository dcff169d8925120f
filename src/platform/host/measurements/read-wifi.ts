/**
 * Asks the kernel, with `iw`, about the network that a radio has joined. `systeminformation` would ask NetworkManager for
 * all networks in reach, which makes the radio leave its channel to scan.
 */
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isInstalled, runCommand } from "../run-command.ts";

/** Empty for a radio that has joined no network. */
export interface WifiReading {
  readonly network?: string;
  readonly signalDbm?: number;
  readonly megahertz?: number;
  readonly problem?: string;
}

const problemLengthMax = 200;

/** Never rejects. */
export async function readWifi(link: string): Promise<WifiReading> {
  if (!isInstalled("iw")) return { problem: "for name and signal: apt-get install iw" };
  try {
    return parseLink(await runCommand(["iw", "dev", link, "link"]));
  } catch (error) {
    return { problem: toOneLine(messageOf(error), problemLengthMax) };
  }
}

function parseLink(text: string): WifiReading {
  const name = /^\tSSID: (.+)$/m.exec(text)?.[1];
  // Some drivers report 0 for a signal that they do not know.
  const signal = /^\tsignal: (-\d+) dBm/m.exec(text)?.[1];
  const frequency = /^\tfreq: (\d+)/m.exec(text)?.[1];
  return {
    ...(name !== undefined && { network: decodeName(name) }),
    ...(signal !== undefined && { signalDbm: Number(signal) }),
    ...(frequency !== undefined && { megahertz: Number(frequency) }),
  };
}

/** A name is any 32 bytes. `iw` prints all but plain ASCII as `\xNN`, and also the backslash. */
function decodeName(escaped: string): string {
  const bytes = escaped.replace(/\\x([0-9a-f]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return toOneLine(Buffer.from(bytes, "latin1").toString("utf8"), 32);
}
