import { expect, it } from "vitest";
import type { Leader } from "#platform/board/leader.ts";
import { createFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { backupPorts } from "./backups-leader.ts";

function authorityWith(cas: Pick<Leader, "caPem" | "foundingCaPem">): string {
  return backupPorts({ ...cas, board: { identity: { ports: {} }, environment: {} } } as Leader).authority;
}

it("labels backups after a rekey as before it, and differently from those of a new fleet", async () => {
  const [founding, next] = await Promise.all([createFleetAuthority("home"), createFleetAuthority("home")]);
  const before = authorityWith({ caPem: founding.caPem });
  expect(authorityWith({ caPem: next.caPem, foundingCaPem: founding.caPem })).toBe(before);
  expect(authorityWith({ caPem: next.caPem })).not.toBe(before);
});
