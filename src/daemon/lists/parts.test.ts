import { expect, it } from "vitest";
import { BoardServices } from "#lib/parts/part-service.ts";
import type { BoardPart } from "#platform/board/board-part.ts";
import { findOrderViolations } from "#platform/board/start-parts.ts";
import { membershipService } from "../board/board-services.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";
import { laterParts, podParts } from "./parts.ts";

const boardParts = [...podParts, ...laterParts];

function faultsOf(parts: readonly BoardPart[]): readonly string[] {
  const services = new BoardServices(() => {});
  membershipService.give(services, {} as VoterMembership);
  return findOrderViolations(parts, services);
}

it("the parts start in an order that their declarations allow", () => {
  expect(faultsOf(boardParts)).toEqual([]);
});

it("the parts that pods need start without the voter, the link or any later part", () => {
  expect(findOrderViolations(podParts, new BoardServices(() => {}))).toEqual([]);
  expect(podParts.filter(({ opensLink }) => opensLink)).toEqual([]);
  const names = podParts.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["network", "names", "claims", "sites", "pods", "copies"]));
});

it("a part that is missing or in the wrong place is named", () => {
  expect(faultsOf(boardParts.filter(({ name }) => name !== "network"))).toContain(
    'pods needs "network", which no part gives',
  );
  const reversed = faultsOf(boardParts.toReversed());
  expect(reversed).toContain('home needs "pods", so pods must start before it');
  expect(reversed).toContain("lan-addresses must start before pods");
});
