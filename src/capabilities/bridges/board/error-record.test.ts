import { expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { ErrorRecord } from "./error-record.ts";

it("shows each current error once, and afterwards the last one", () => {
  const errors = new ErrorRecord(new VirtualClock(), silentLogger);
  errors.setCurrent("connection", "no answer");
  for (const source of ["disk", "commandDisk"] as const) errors.setCurrent(source, "the disk is full");
  expect(errors.lastError).toMatchObject({ message: "the disk is full. Also: no answer", isCurrent: true });
  for (const source of ["connection", "disk", "commandDisk"] as const) errors.setCurrent(source, undefined);
  expect(errors.lastError).toMatchObject({ message: "the disk is full", isCurrent: false });
});

it("forgets a problem of the settings when it ends", () => {
  const errors = new ErrorRecord(new VirtualClock(), silentLogger);
  errors.setSettingsProblem("not checked yet");
  expect(errors.lastError).toMatchObject({ message: "not checked yet", isCurrent: true });
  errors.setSettingsProblem(undefined);
  expect(errors.lastError).toBeUndefined();
});
