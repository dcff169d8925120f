import { expect, it } from "vitest";
import { formatLocalTime, localizeTimes } from "./browser-times.ts";

const time = "2026-12-31T13:05:00Z";

it("a restore's result gives the backup's time as the form did", () => {
  expect(localizeTimes(`its volume on b2 has the data of ${time}, from the backup 3f9a01c2`)).toBe(
    `its volume on b2 has the data of ${formatLocalTime(Date.parse(time))}, from the backup 3f9a01c2`,
  );
});

it("a command keeps its time", () => {
  const command = `bramble annotate namespace shop bramble.io/backups-since=${time}`;
  expect(localizeTimes(command)).toBe(command);
});
