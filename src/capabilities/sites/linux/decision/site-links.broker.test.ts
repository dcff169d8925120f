import { once } from "node:events";
import { connect } from "node:net";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { connectToBoard, createBoardServer } from "#platform/board/mesh-tls.ts";
import type { TlsCredentials } from "#platform/mqtt/tls-credentials.ts";
import { address, TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import type { Question } from "../../board/decision/messages.ts";
import { SiteLinks } from "./site-links.ts";

const question: Question = { session: 1, number: 1, entries: [] };
let fleet: TestFleet;
let asker: TlsCredentials;
let replier: TlsCredentials;

beforeAll(async () => {
  fleet = await TestFleet.create();
  asker = await fleet.board("b1");
  replier = await fleet.board("b2");
});

/** The board replies with one entry, whose holder is the name under which it has heard the question. */
function openLinks(credentials: TlsCredentials, port: number, senders: string[] = []): SiteLinks {
  const links = new SiteLinks({
    node: "self",
    port,
    credentials: () => credentials,
    findAddress: () => address,
    onConnection: (sender) => senders.push(sender),
    reply: (holder, { number }) => ({
      entries: [{ podUid: "pod", epoch: number, holder, state: "ordered", isRunner: false }],
    }),
  });
  onTestFinished(() => links.close());
  return links;
}

it("replies to boards of the fleet only, under the names in their certificates", async () => {
  const port = await openLinks(replier, 0).listen(address);
  const links = openLinks(asker, port);
  for (const number of [1, 2])
    expect(await links.ask("b2", { ...question, number })).toMatchObject({
      entries: [{ holder: "b1", epoch: number }],
    });
  expect(await links.ask("b3", question)).toBe("failed");
  expect(await openLinks(await fleet.admin(), port).ask("b2", question)).toBe("failed");
});

it("replies to a board while a program without a certificate holds many connections", async () => {
  const port = await openLinks(replier, 0).listen(address);
  for (let count = 0; count < 400; count += 1) {
    const socket = connect({ host: address, port, localAddress: "127.0.0.9" }).on("error", () => {});
    onTestFinished(() => void socket.destroy());
    await once(socket, "connect");
  }
  expect(await openLinks(asker, port).ask("b2", question)).toHaveProperty("entries");
});

it("is refused while the other process is away, and connects to the next one", async () => {
  const first = openLinks(replier, 0);
  const port = await first.listen(address);
  const links = openLinks(asker, port);
  expect(await links.ask("b2", question)).toHaveProperty("entries");
  first.close();
  await expect.poll(() => links.ask("b2", question)).toBe("refused");
  await openLinks(replier, port).listen(address);
  expect(await links.ask("b2", question)).toHaveProperty("entries");
});

it("is refused by a board with another CA, which notes the connection", async () => {
  const senders: string[] = [];
  const rekeyed = await (await TestFleet.create()).board("b2");
  const port = await openLinks(rekeyed, 0, senders).listen(address);
  expect(await openLinks(asker, port).ask("b2", question)).toBe("refused");
  expect(senders).toEqual([address]);
});

it("gives up a link whose reply is late", async () => {
  const closed = Promise.withResolvers<unknown>();
  const server = createBoardServer(replier, (_, socket) => socket.resume().on("close", closed.resolve));
  onTestFinished(() => void server.close());
  await once(server.listen(0, address), "listening");
  const { port } = server.address() as { port: number };
  expect(await openLinks(asker, port).ask("b2", question, 1_000)).toBe("failed");
  await closed.promise;
});

it.each([
  ["is not a question", "{}\n"],
  ["is too long", "x".repeat(600_000)],
])("closes a link after a line that %s, and goes on for others", async (_, text) => {
  const port = await openLinks(replier, 0).listen(address);
  const caller = { localAddress: address, credentials: asker };
  const socket = await connectToBoard({ name: "b2", address }, port, caller, AbortSignal.timeout(30_000));
  socket.resume().write(text);
  await new Promise((resolve) => socket.once("close", resolve));
  expect(await openLinks(asker, port).ask("b2", question)).toHaveProperty("entries");
});
