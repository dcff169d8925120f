import { expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import type { SignInReport } from "#protocol/operations-exchange.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

function bramble(line: string, report: SignInReport) {
  const api: ApiTransport = {
    async request({ method, path }) {
      return method === "POST" && path === "/bramble/v1/sign-in"
        ? { status: 200, body: report }
        : { status: 404, body: {} };
    },
    // biome-ignore lint/correctness/useYield: nothing is watched here
    async *watch(): AsyncGenerator<never> {
      throw new Error("nothing is watched");
    },
  };
  return brambleCommand(line, { actions: { connect: async () => connectionTo(api) } });
}

const issuer = "https://login.example.org";

it("shows each provider, and why its keys cannot be fetched", async () => {
  const providers = [
    { issuer, audiences: ["kubernetes"] },
    { issuer: "https://old.example.org", audiences: ["a", "b"], fault: "the connection was refused" },
  ];
  const { code, out } = await bramble("sign-in", { providers });
  expect(code).toBe(0);
  expect(out).toMatch(/^https:\/\/login.example.org +kubernetes +fetched$/m);
  expect(out).toMatch(/^https:\/\/old.example.org +a,b +the connection was refused$/m);
  expect((await bramble("sign-in", { providers: [] })).err).toContain("kube-system/authentication");
});

it("shows whose a token is, or why it is refused", async () => {
  const providers = [{ issuer, audiences: ["kubernetes"] }];
  const { out } = await bramble("sign-in --token x", { providers, token: { user: "anna", groups: ["a", "b"] } });
  expect(out).toMatch(/^user +anna$/m);
  expect(out).toMatch(/^groups +a, b$/m);
  const refused = await bramble("sign-in --token x", { providers, token: { refusal: "it expired" } });
  expect(refused.code).not.toBe(0);
  expect(refused.err).toContain("the token is refused: it expired");
});

it("ends with 1 for a refused token, after the whole answer in JSON", async () => {
  const report = { providers: [], token: { refusal: "it expired" } };
  const { code, out } = await bramble("sign-in --token x -o json", report);
  expect([code, JSON.parse(out)]).toEqual([1, report]);
});
