/** `scripts/make-sample-image [FILE]`: loads the sample image into this machine's engine, or writes it to a file. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { sampleImageName, writeSampleImage } from "./sample-image.ts";
import { readArguments } from "./script-arguments.ts";

const [file] = readArguments(import.meta.filename, Math.min(1, process.argv.length - 2), {}).positionals;
try {
  if (file !== undefined) {
    await writeSampleImage(file);
    console.log(`${sampleImageName} is in ${file}`);
  } else {
    const scratch = mkdtempSync(join(tmpdir(), "sample-image-"));
    try {
      await writeSampleImage(join(scratch, "image.tar"));
      await runCommand(["docker", "load", "--quiet", "--input", join(scratch, "image.tar")]);
    } finally {
      rmSync(scratch, { recursive: true });
    }
    console.log(`${sampleImageName} is in the engine`);
  }
} catch (error) {
  console.error(`make-sample-image: ${messageOf(error)}`);
  process.exitCode = 1;
}
