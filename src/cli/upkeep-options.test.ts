import { expect, it } from "vitest";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

it.each([
  ["--eviction-hard memory<1Gi", /"memory" is not a signal: use one of memory\.available, /],
  ["--eviction-hard memory.available<lots", /threshold of memory\.available must be an amount or a share, as in /],
  ["--eviction-hard nodefs.available<100%", /must be an amount or a share/],
  ["--system-reserved cpu=1", /"cpu" cannot be reserved: use memory and ephemeral-storage/],
  ["--system-reserved memory=-1Gi", /memory needs an amount, as in memory=256Mi/],
  ["--container-log-max-size 5", /"5" is not a size of 64Ki or more/],
  ["--kept-logs-max-size 7d", /"7d" is not a size/],
  ["--kept-logs-max-age 7", /"7" is not a duration/],
  ["--image-gc-high-threshold 100", /"100" is not a share of the disk: use a number from 1 to 99/],
  ["--image-gc-high-threshold 70", /--image-gc-low-threshold 80 is not below --image-gc-high-threshold 70/],
])("bramble run %s says what is wrong", async (words, message) => {
  const { code, err } = await brambleCommand(`run ${words}`, { actions: { run: async () => {} } });
  expect(code).toBeOneOf([1, 2]);
  expect(err).toMatch(message);
});
