/** The schema of `bramble.yaml` on a card's boot partition: the settings for a board's first start. Pure. */

import { parseDocument } from "yaml";
import { z } from "zod";
import { findBoardLabelProblem } from "#api/board-labels.ts";
import type { UnquotedValue } from "#api-machinery/yaml/unquoted-values.ts";
import { isSsid, sshKeyPattern } from "#lib/host-settings.ts";
import { parseJoinToken } from "#lib/join-token.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { laptopRequestSchema } from "#protocol/first-sign-in.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";
import { parseServer } from "./option-values.ts";
import { proxyUrlParser } from "./proxy-options.ts";
import { type ReadSettings, readSettings, schemaFromParser } from "./settings-file.ts";

const labelsSchema = z.record(z.string(), z.string()).superRefine((labels, context) => {
  for (const [key, value] of Object.entries(labels)) {
    const wrong = findBoardLabelProblem(key, value);
    if (wrong !== undefined) context.addIssue({ code: "custom", path: [key], message: wrong });
  }
});

const wifiSchema = z.strictObject({
  country: z
    .string()
    .regex(/^[A-Z]{2}$/, "must be two capital letters, such as DE: they decide which channels are allowed"),
  network: z.string().refine(isSsid, "must be 1 to 32 bytes"),
  /** The WPA2 or WPA3 password; absent for an open network, or after the board has removed it from the file. */
  password: z.string().min(8, "has at least 8 characters").max(63, "has at most 63 characters").optional(),
});

const networkSchema = z.strictObject({
  /** The address with its prefix length, such as `192.168.1.20/24`. */
  address: z.cidrv4("must be an address with the length of its prefix, as in 192.168.1.20/24"),
  gateway: z.ipv4().optional(),
  dns: z.array(z.ipv4()).default([]),
});

const sshKey = z.string().regex(sshKeyPattern, "must be a line of a .pub file");

const name = z.string().regex(nodeNamePattern, "must be up to 63 lower-case letters, digits and hyphens");

const fleetSchema = z.strictObject({
  /** The address of any voter. */
  address: schemaFromParser(parseServer),
  token: schemaFromParser(parseJoinToken),
  voter: z.boolean().default(false),
});

const settingsSchema = z.strictObject({
  /** The fleet to join. A file has either this or `newFleet`. */
  fleet: fleetSchema.optional(),
  /** The fleet to found, with this board as its first voter. */
  newFleet: z.strictObject({ name, laptop: laptopRequestSchema.optional() }).optional(),
  hostName: name.optional(),
  labels: labelsSchema.default({}),
  wifi: wifiSchema.optional(),
  /** Static settings for a wired network without DHCP. */
  network: networkSchema.optional(),
  /** The proxy through which the board joins. It moves into the board's configuration. */
  httpProxy: schemaFromParser(proxyUrlParser("httpProxy")).optional(),
  sshKeys: z.array(sshKey).default([]),
});

/** Makes a rule over several keys run even if single keys are invalid, so that all errors are reported together. */
const isObjectValue = ({ value }: { readonly value: unknown }) => typeof value === "object" && value !== null;

export const bootFileSchema = settingsSchema
  .refine((file) => file.fleet !== undefined || file.newFleet !== undefined, {
    path: ["fleet"],
    message: "is missing: name the fleet to join, or found one with newFleet",
    when: isObjectValue,
  })
  .refine((file) => file.fleet === undefined || file.newFleet === undefined, {
    path: ["newFleet"],
    message: "a board either joins a fleet or founds one: remove fleet or newFleet",
    when: isObjectValue,
  });

export type BootFile = z.infer<typeof bootFileSchema>;
export type WifiNetwork = z.infer<typeof wifiSchema>;
export type WiredNetwork = z.infer<typeof networkSchema>;

export const bootFileName = "bramble.yaml";
/** The file on the boot partition in which a board explains why it could not join. */
export const errorFileName = "bramble-error.txt";
/** The file beside it with the log of that boot. */
export const logFileName = "bramble-log.txt";

/** A filter for a shell that removes join tokens and the passwords in URLs, since any computer can read the boot partition. */
export const secretsFilter = "sed -E 's/BR1[0-9a-f]+::[a-z0-9.]+/BR1.../g; s|://[^/@ ]+@|://...@|g'";

/**
 * A shell script that saves the log of this boot's installation, up to 1 MB, to the file that is its first argument. Raspberry Pi OS
 * and the board images keep their journal in memory, so it is gone by the time somebody takes the card out.
 */
export const saveLogScript = `journalctl --sync
journalctl --boot --no-pager --quiet --output=short-iso --unit='bramble*' --unit=docker | ${secretsFilter} | tail -c 1000000 >"$1"
sync "$1"`;

/** A board without its Wi-Fi can show no warning, so a likely mistake in the password is refused, too. */
export function isRefusedOnCard({ key, mistake }: UnquotedValue): boolean {
  return mistake === "certain" || (mistake === "likely" && key === "password");
}

/**
 * Parses `bramble.yaml` and reports all errors at once, because each retry means moving the SD card. With `keepSystem`,
 * the Wi-Fi, network and SSH settings are errors, because they would have no effect.
 */
export function readBootFile(file: Uint8Array, { keepSystem = false } = {}): ReadSettings<BootFile> {
  const read = readSettings(file, bootFileSchema, isRefusedOnCard);
  if (read.kind === "mistaken" || !keepSystem) return read;
  const { wifi, network, sshKeys } = read.value;
  const mistakes = Object.entries({ wifi, network, sshKeys: sshKeys[0] })
    .filter(([, value]) => value !== undefined)
    .map(([key]) => ({
      line: read.lines.get(key) ?? 1,
      message: `${key} is only for Bramble's own images: remove it, and use the settings of Raspberry Pi Imager`,
    }));
  return mistakes.length === 0 ? read : { kind: "mistaken", mistakes };
}

/** The comment that a board adds to `bramble.yaml` when it removes the secrets. */
export const removalNote = " The board has joined; its token and passwords were removed.";

/** Removes tokens and passwords, since any computer can read this partition. Keeps comments and order. */
export function withoutSecrets(file: Uint8Array): string {
  const document = parseDocument(textOfBytes(file).replaceAll(/\r\n?/g, "\n"));
  for (const path of [["fleet", "token"], ["newFleet", "laptop"], ["wifi", "password"], ["httpProxy"]]) {
    if (document.hasIn(path)) document.deleteIn(path);
  }
  if (!document.commentBefore?.includes(removalNote))
    document.commentBefore = [document.commentBefore ?? [], removalNote].flat().join("\n");
  return document.toString();
}
