import { expect, it, vi } from "vitest";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

const losses = [{ subject: "Retained volume of shop/old", lost: "everything" }];
const findLosses = async () => ({ losses, hasFleetAnswered: true });
const ownNode = async () => ({ fleet: "home", node: "b3", voter: false, server: "b1:6443", ready: true, reason: "" });
const listed = /^This data exists only on this board:\n.*\nRetained volume of shop\/old +everything\n/;
const commands = ["reset", "leave", "uninstall --purge"];

async function run(line: string, more = {}) {
  const erase = vi.fn(async (_options: object) => {});
  const actions = { findLosses, ownNode, reset: erase, leave: erase, uninstall: erase, ...more };
  return { ...(await brambleCommand(line, { actions })), asked: erase.mock.calls.map(([options]) => options) };
}

it.each(commands)("%s lists what exists nowhere else, offers to keep it, and changes nothing", async (line) => {
  const { code, err, asked } = await run(line);
  expect(err).toMatch(listed);
  expect([code, err, asked]).toEqual([1, expect.stringContaining("--keep-data --yes"), []]);
});

it.each(commands)("%s --yes lists it too, and erases it", async (line) => {
  expect(await run(`${line} --yes`)).toMatchObject({
    code: 0,
    err: expect.stringMatching(listed),
    asked: [{ keepsData: false }],
  });
});

it.each(commands)("%s --keep-data --yes says where the data stays", async (line) => {
  expect(await run(`${line} --keep-data --yes`)).toMatchObject({
    code: 0,
    out: expect.stringContaining("data stays in /var/lib/bramble"),
    asked: [{ keepsData: true }],
  });
});

it("a board whose disk cannot be listed is still reset, with a warning", async () => {
  const failing = { findLosses: () => Promise.reject(new Error("Input/output error")) };
  expect(await run("reset --yes", failing)).toMatchObject({
    code: 0,
    err: expect.stringContaining("Input/output error"),
  });
});
