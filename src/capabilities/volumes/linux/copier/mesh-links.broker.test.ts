import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import type { TlsCredentials } from "#platform/mqtt/tls-credentials.ts";
import { address, TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { dialBoard, listenForCopies } from "./mesh-links.ts";

it("links only boards of the fleet, each under the name in its certificate", async () => {
  const fleet = await TestFleet.create();
  const other = await TestFleet.create();
  using listener = await listenForCopies(
    address,
    await fleet.board("b2"),
    (board, link) => void link.write(Buffer.from(board)).finally(() => link.close()),
    0,
  );
  const heardAs = async (credentials: TlsCredentials, name = "b2") => {
    const link = await dialBoard(
      { name, address },
      { localAddress: address, credentials },
      AbortSignal.timeout(30_000),
      listener.port,
    );
    return text(link).catch(() => "");
  };
  const own = await fleet.board("b1");
  expect(await heardAs(own)).toBe("b1");
  await expect(heardAs(own, "b3")).rejects.toThrow("its certificate is not that of b3");
  expect(await heardAs(await fleet.admin())).toBe("");
  expect(await heardAs({ ...(await other.board("b1")), caPem: own.caPem })).toBe("");
});
