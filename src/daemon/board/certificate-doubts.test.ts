import { expect, it } from "vitest";
import { FleetClock } from "#lib/fleet-clock.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { CertificateDoubts } from "./certificate-doubts.ts";

const today = Date.UTC(2027, 0);
const dayMs = 86_400_000;
const pems = await createFleetAuthority("home", today);
const { csrPem } = await createKeyAndCsr("b2");

interface Case {
  readonly signedMs?: number;
  readonly isCertain?: boolean;
  readonly isCutOff?: boolean;
  readonly fails?: boolean;
}

it.each<[string, Case, number[]]>([
  ["never for a good certificate", { isCertain: true, isCutOff: true }, []],
  ["never for want of the date alone", { signedMs: today + 30 * dayMs }, []],
  ["once for one from the future", { signedMs: today + 30 * dayMs, isCertain: true }, [0]],
  ["once where it may have expired", { isCutOff: true }, [1]],
  ["less and less often while no voter answers", { isCutOff: true, fails: true }, [1, 2, 4, 8, 16]],
])("a board renews %s", async (_, { signedMs = today, isCertain, isCutOff = false, fails }, expected) => {
  const authority = openFleetAuthority(pems, () => signedMs);
  const pem = await authority.signBoard({ csrPem, fleet: "home", node: "b2", address: "127.0.0.1" });
  const machine = new SettableClock(today);
  const clock = new FleetClock(machine, today);
  if (isCertain) clock.trustMachineClock("timeServer");
  const doubts = new CertificateDoubts({ clock, isCutOff: () => isCutOff });
  const minutes: number[] = [];
  for (let minute = 0; minute < 20; minute += 1) {
    await doubts.renewIfDoubtful(pem, async () => {
      minutes.push(minute);
      if (fails) throw new Error("no voter answers");
    });
    machine.time.advance(60_000);
  }
  expect(minutes).toEqual(expected);
});
