/** Release 0.9.0 has these facts of a pod's status only in messages. Its voters also drop the fields that hold them. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

export function withVersionPrefix(version: string, message: string): string {
  return `${version}: ${message}`;
}

/** Reads the board's answer to an announcement. */
export function splitVersionPrefix(text = ""): { readonly version?: string; readonly message: string } {
  const end = text.indexOf(": ");
  return end < 0 ? { message: text } : { version: text.slice(0, end), message: text.slice(end + 2) };
}

/** Reads the JSON list that ends the message of a container which waits for claims. */
export function readVolumePaths(message = ""): readonly string[] | undefined {
  return jsonAs(z.array(z.string()), message.slice(message.indexOf("[")));
}
