/** Describes newer images, and the state of the look for them. The dashboard imports this file without the kind's schema. */
import { shortDigest } from "#api/rules/images/image-name.ts";
import type { ImageUpdate, NewerImage } from "./image-update.ts";

/** Whether a command or a button may take this image. */
export function canBeTaken({ state }: Pick<NewerImage, "state">): boolean {
  return state === "Available" || state === "Waiting";
}

/** Names a build for people: its tag, and the beginning of its digest if the tag alone would be ambiguous. */
export function describeNewerImage({ tag, level, digest }: Pick<NewerImage, "tag" | "level" | "digest">): string {
  return level === "digest" ? `${tag} (${shortDigest(digest)})` : tag;
}

/** Whether a user has asked for a look, or the images or settings have changed since the last one. */
export function isLookPending({ spec, status }: ImageUpdate): boolean {
  return status.inputs === undefined || spec.lookRequest !== status.lookRequest;
}

/** Whether the workload no longer asks for updates, and the object only records the builds that it has had. */
export function isSwitchedOff({ status }: ImageUpdate): boolean {
  return status.mode === "off";
}
