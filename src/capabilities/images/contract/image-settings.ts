/** How boards fetch and share images: a ConfigMap for the fleet, and a label and annotations for single boards. */
import { ownValue } from "#lib/own-value.ts";

export const imageSettingsMap = { namespace: "kube-system", name: "fleet-images" } as const;

/** On a Node: `"true"` or `"false"`. By default a board shares images; if it is metered, only within a labelled site. */
export const sharesAnnotation = "bramble.io/share-images";
/** On a Node: the board's own limit for images from registries and other sites, such as `2Mbit`; `0` for none. */
const downloadRateAnnotation = "bramble.io/image-download-rate";
/** On a Node: the board's own limit for images that it gives to other boards, such as `50Mbit`; `0` for none. */
const sharingRateAnnotation = "bramble.io/image-sharing-rate";
export const imageAnnotationsOfNodes = [sharesAnnotation, downloadRateAnnotation, sharingRateAnnotation];
const rateAnnotations = { downloadRate: downloadRateAnnotation, sharingRate: sharingRateAnnotation } as const;
/** On Nodes, by the board: `true` if its link is metered. */
export const meteredAnnotation = "bramble.io/metered";
/** Set by the board: the `shortDigest` of each loaded build that it stores completely. */
export const storedImagesAnnotation = "bramble.io/kept-images";

type Annotations = Readonly<Record<string, string>> | undefined;

export function sharesImages(annotations: Annotations, isMetered: boolean): boolean {
  const told = ownValue(annotations, sharesAnnotation)?.trim().toLowerCase();
  return told === "true" || (told !== "false" && !isMetered);
}

export interface ImageSettings {
  /** The mirrors to try before each registry, such as `https://mirror.home:5000`, optionally with a path. */
  readonly mirrors: ReadonlyMap<string, readonly string[]>;
  /** Download limit for registries and other sites, in bytes per second; unlimited if absent. */
  readonly downloadRate?: number | undefined;
  /** Upload limit to all other boards together, in bytes per second. */
  readonly sharingRate?: number | undefined;
}

export interface ReadImageSettings {
  /** The valid settings; invalid ones are left out. */
  readonly settings: ImageSettings;
  readonly faults: readonly { readonly key: string; readonly why: string }[];
}

const mirrorsMax = 100;

/** Parses the ConfigMap's `data`. A Node's `annotations` override the rates for that board. */
export function readImageSettings(data: Annotations, annotations?: Annotations): ReadImageSettings {
  const faults = Object.keys(data ?? {})
    .filter((key) => key !== "mirrors" && !Object.hasOwn(rateAnnotations, key))
    .map((key) => ({ key, why: "the keys are mirrors, downloadRate and sharingRate" }));
  const rate = (name: keyof typeof rateAnnotations) => {
    for (const [key, texts] of [[rateAnnotations[name], annotations] as const, [name, data] as const]) {
      const text = ownValue(texts, key)?.trim() ?? "";
      const value = parseByteRate(text);
      if (value !== undefined) return value === 0 ? undefined : value;
      if (text !== "")
        faults.push({ key, why: "write a rate of 8kbit or more, such as 2Mbit or 250kB, or 0 for none" });
    }
    return undefined;
  };
  const mirrors = new Map<string, string[]>();
  for (const [index, line] of (ownValue(data, "mirrors") ?? "").split("\n").entries()) {
    const [registry = "", ...addresses] = line.replace(/#.*/, "").trim().split(/\s+/);
    if (registry === "") continue;
    const isRight = /^[\w.-]+(:\d+)?$/.test(registry) && addresses.length > 0 && addresses.every(isMirror);
    if (isRight && mirrors.size < mirrorsMax) {
      const key = registry.toLowerCase();
      mirrors.set(key, [...(mirrors.get(key) ?? []), ...addresses]);
      continue;
    }
    const why = isRight
      ? `there are more than ${mirrorsMax} registries`
      : "write a registry and its mirror, as in: docker.io https://mirror.home:5000";
    faults.push({ key: "mirrors", why: `line ${index + 1}: ${why}` });
    if (faults.length > mirrorsMax) break;
  }
  return { settings: { mirrors, downloadRate: rate("downloadRate"), sharingRate: rate("sharingRate") }, faults };
}

function isMirror(address: string): boolean {
  const [, port = "1"] = /^https?:\/\/[a-z0-9][a-z0-9.-]*(?::(\d{1,5}))?(?:\/[\w./-]*)?$/i.exec(address) ?? [0, "0"];
  return Number(port) > 0 && Number(port) < 65_536;
}

/** Parses a rate; undefined if invalid. Only `B` means bytes, because people write "Mb" for bits and for bytes. */
export function parseByteRate(text: string): number | undefined {
  if (text === "0") return 0;
  const [, number, prefix = "", unit] = /^(\d+(?:\.\d+)?) ?([kKmMgG])([bB]it|B)(?:\/s)?$/.exec(text) ?? [];
  const value = (Number(number) * 1_000 ** ("kmg".indexOf(prefix.toLowerCase()) + 1)) / (unit === "B" ? 1 : 8);
  return value >= 1_000 ? value : undefined;
}
