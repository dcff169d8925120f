/** Reads and writes files on an image's boot partition, as a person does with a card in a reader. */

import { runCommand } from "#platform/host/run-command.ts";
import { layoutOf } from "#scripts/image/layout.ts";
import type { Recipe } from "#scripts/image/recipe.ts";

export interface BootPartition {
  read(path: string): Promise<string>;
  write(path: string, text: string): Promise<void>;
  /** Copies a file from the partition to `target`. */
  copy(path: string, target: string): Promise<void>;
  /** The names in its topmost directory. */
  list(): Promise<string[]>;
}

export function bootPartitionOf(image: string, recipe: Recipe): BootPartition {
  const place = `${image}@@${layoutOf(recipe).partitions[0].offsetBytes}`;
  return {
    read: (path) => runCommand(["mtype", "-i", place, `::${path}`]),
    async write(path, text) {
      await runCommand(["mcopy", "-o", "-i", place, "-", `::${path}`], text);
    },
    async copy(path, target) {
      await runCommand(["mcopy", "-n", "-i", place, `::${path}`, target]);
    },
    async list() {
      const text = await runCommand(["mdir", "-b", "-i", place, "::"]);
      return text.split("\n").flatMap((line) => (line === "" ? [] : [line.replace(/^::\/?/, "").replace(/\/$/, "")]));
    },
  };
}
