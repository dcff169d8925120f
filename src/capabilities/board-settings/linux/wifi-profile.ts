/** Writes and reads the key files of Bramble's own profiles for NetworkManager. Does no I/O. */
import { z } from "zod";

/**
 * - `trial`: NetworkManager never chooses it by itself, so a power cut brings the old network back.
 * - `proven`: the board has been on it. It is preferred to the owner's profiles.
 * - `spare`: the board has not been on it yet. It is used when no other works.
 * - `former`: no longer listed, and kept until a listed one is in use.
 */
const priorities = { trial: 0, proven: 100, former: 50, spare: -50 } as const;
export type Role = keyof typeof priorities;

const profileSchema = z.object({
  uuid: z.uuid(),
  role: z.enum(["trial", "proven", "former", "spare"]),
  /** Its place in the list of networks. */
  rank: z.coerce.number().int(),
  ssid: z.string(),
  /** Undefined for an open network. A key derived from it would not do: a router that also offers WPA3 needs the password. */
  password: z.string().optional(),
  isHidden: z.boolean(),
  /** The lines of the section `[ipv4]`. */
  ipv4: z.array(z.string()),
});
export type WifiProfile = z.infer<typeof profileSchema>;

/** The name is written as bytes, so that no character in it can break the file's syntax. A password has no control characters. */
export function renderProfile({ uuid, role, rank, ssid, password, isHidden, ipv4 }: WifiProfile): string {
  const sections = [
    [
      "[connection]",
      `id=bramble-${ssid.replace(/[^\w.-]/g, "_")}-${uuid.slice(0, 4)}`,
      `uuid=${uuid}`,
      "type=wifi",
      `autoconnect=${role !== "trial"}`,
      `autoconnect-priority=${priorities[role] - rank}`,
    ],
    ["[wifi]", "mode=infrastructure", `ssid=${Buffer.from(ssid).join(";")};`, `hidden=${isHidden}`],
    ...(password === undefined ? [] : [["[wifi-security]", "key-mgmt=wpa-psk", `psk=${escapeValue(password)}`]]),
    ["[ipv4]", ...ipv4],
    ["[ipv6]", "method=auto"],
    // NetworkManager keeps these when it rewrites the file, and may write the name in another form.
    ["[user]", `bramble.role=${role}`, `bramble.rank=${rank}`, `bramble.ssid=${Buffer.from(ssid).toString("hex")}`],
  ];
  return sections.map((lines) => `${lines.join("\n")}\n`).join("\n");
}

function escapeValue(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll(" ", "\\s");
}

/** Returns undefined for a profile that is not Bramble's. */
export function parseProfile(text: string): WifiProfile | undefined {
  const read = (key: string) =>
    text
      .split("\n")
      .find((line) => line.startsWith(`${key}=`))
      ?.slice(key.length + 1);
  return profileSchema.safeParse({
    uuid: read("uuid"),
    role: read("bramble.role"),
    rank: read("bramble.rank"),
    ssid: Buffer.from(read("bramble.ssid") ?? "", "hex").toString(),
    password: read("psk")?.replace(/\\([s\\])/g, (_, escaped) => (escaped === "s" ? " " : "\\")),
    isHidden: read("hidden") === "true",
    ipv4: /^\[ipv4\]\n((?:[^[\n].*\n)*)/m.exec(text)?.[1]?.trimEnd().split("\n"),
  }).data;
}
