/** Opens a text in the user's editor until it is saved, or the user gives up. */
import { mkdtemp, readFile, rmdir, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf, UsageError } from "#lib/errors.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import type { CliActions } from "../../cli-actions.ts";

interface TextEdit {
  readonly fileName: string;
  readonly original: string;
  /** Adds comments for the user. `notes` is empty unless the last attempt has failed. */
  addNotes(text: string, notes: readonly string[]): string;
  removeNotes(text: string): string;
  /** Whether the user can correct the cause of an error of `save` in the editor. */
  isMistake(error: unknown): boolean;
  save(text: string): Promise<void>;
}

/** Opens the editor again after a mistake. If the changes cannot be saved, their file is kept, and the error names it. */
export async function editText(actions: Pick<CliActions, "runEditor">, edit: TextEdit): Promise<void> {
  // Only this user can enter the folder, so that nobody else can read a Secret.
  const folder = await mkdtemp(join(tmpdir(), "bramble-edit-"));
  const path = join(folder, edit.fileName);
  const removeFile = () => unlink(path).then(() => rmdir(folder).catch(() => {}));
  const readText = async () => edit.removeNotes(textOfBytes(await readFile(path)));
  let text = edit.original;
  let mistake: unknown;
  for (;;) {
    const written = edit.addNotes(text, mistake === undefined ? [] : [`Not saved: ${messageOf(mistake)}`]);
    await writeFile(path, written, { mode: 0o600 });
    try {
      await actions.runEditor(path);
      text = await readText();
      if (text !== edit.removeNotes(written) || mistake === undefined) {
        await edit.save(text);
        return await removeFile();
      }
    } catch (thrown) {
      mistake = thrown;
      if (edit.isMistake(thrown)) continue;
    }
    // A file without changes is not worth keeping, and it may hold a Secret.
    if ((await readText().catch(() => undefined)) === edit.original) {
      await removeFile();
      throw mistake;
    }
    throw new UsageError(`${messageOf(mistake)}; your file is kept in ${path}`, { cause: mistake });
  }
}
