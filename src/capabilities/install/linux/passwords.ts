/** Gets a password from the terminal or from a file. Both functions throw `UsageError`. */
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { messageOf, UsageError } from "#lib/errors.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";

const fileBytesMax = 4_096;

export async function askPassword(question: string): Promise<string> {
  const hidden = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output: hidden, terminal: true });
  process.stderr.write(question);
  try {
    return await terminal.question("");
  } catch (cause) {
    throw new UsageError("sudo got no password: run this command again, and type it", { cause });
  } finally {
    terminal.close();
    process.stderr.write("\n");
  }
}

export async function readPassword(path: string): Promise<string> {
  const text = await buffer(createReadStream(path, { end: fileBytesMax - 1 }))
    .then(textOfBytes)
    .catch((cause: unknown) => {
      throw new UsageError(`${path} cannot be read (${messageOf(cause)}): give a text file with the password`, {
        cause,
      });
    });
  const [password = ""] = text.split(/\r\n?|\n/);
  if (password === "") throw new UsageError(`the first line of ${path} is empty: write the password there`);
  return password;
}
