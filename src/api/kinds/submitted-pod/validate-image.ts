/** Validates the name of a container's image. */

import type { Cause } from "../../validation/cause.ts";
import { invalid } from "../../validation/cause.ts";
import type { Container } from "../container.ts";

/** Refuses an image name with quotes or non-ASCII characters. Other invalid names only warn: Kubernetes accepts them. */
export function validateImage({ image = "" }: Container, path: string): Cause[] {
  const [odd] = /[^ -~]|["'`]/u.exec(image.trim()) ?? [];
  return odd === undefined ? [] : [invalid(`${path}.image`, image, describeBadCharacter(odd))];
}

function describeBadCharacter(character: string): string {
  if (/[\u2018-\u201F\u00AB\u00BB]/.test(character)) return "curly quotes do not quote: remove them, or use \" or '";
  if (/["'`]/.test(character)) return "must not contain quotes: remove them";
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return `must not contain the character U+${code}, which may be invisible or look like another one: retype the name`;
}
