/** Describes newer images. The dashboard imports this file without the kind's schema. */
import { shortDigest } from "../../../api/rules/images/image-name.ts";
import type { NewerImage } from "./image-update.ts";

/** Whether a command or a button may take this image. */
export function canBeTaken({ state }: Pick<NewerImage, "state">): boolean {
  return state === "Available" || state === "Waiting";
}

/** Names a build for people: its tag, and the beginning of its digest if the tag alone would be ambiguous. */
export function describeNewerImage({ tag, level, digest }: Pick<NewerImage, "tag" | "level" | "digest">): string {
  return level === "digest" ? `${tag} (${shortDigest(digest)})` : tag;
}
