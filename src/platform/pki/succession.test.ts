import { X509Certificate } from "node:crypto";
import { beforeAll, expect, it } from "vitest";
import type { Succession } from "#protocol/rekey-exchange.ts";
import { type AuthorityPems, createFleetAuthority } from "./fleet-authority.ts";
import { extendSuccession, formerAuthorities, verifiedRekey } from "./succession.ts";

let first: AuthorityPems;
let second: AuthorityPems;
let third: AuthorityPems;
let thiefs: AuthorityPems;
let once: Succession;
let twice: Succession;
const rekeyTo = ({ caPem }: AuthorityPems) => ({ caPem, tokenKeyId: "key", voters: [] });

beforeAll(async () => {
  const create = () => createFleetAuthority("home");
  [first, second, third, thiefs] = await Promise.all([create(), create(), create(), create()]);
  once = extendSuccession(undefined, first, rekeyTo(second));
  twice = extendSuccession(once, second, rekeyTo(third));
});

it("leads from every former CA to the latest one, which a clock in 1970 accepts", () => {
  expect(formerAuthorities(twice)).toEqual([first.caPem, second.caPem]);
  for (const caPem of formerAuthorities(twice)) expect(verifiedRekey(twice, caPem)?.caPem).toBe(third.caPem);
  expect(new X509Certificate(third.caPem).validFromDate.getTime()).toBe(0);
});

it("leads nowhere from the latest CA, a later one, or another fleet's", () => {
  expect(verifiedRekey(twice, third.caPem)).toBeUndefined();
  expect(verifiedRekey(once, third.caPem)).toBeUndefined();
  expect(verifiedRekey(twice, thiefs.caPem)).toBeUndefined();
});

it("cannot be continued with the key of a former CA", () => {
  const forged = extendSuccession(once, first, rekeyTo(thiefs));
  expect(verifiedRekey(forged, second.caPem)).toBeUndefined();
  expect(verifiedRekey(forged, first.caPem)).toBeUndefined();
});

it("cannot be altered", () => {
  const rekeys = once.rekeys.map(({ signature }) => ({ signature, text: JSON.stringify(rekeyTo(thiefs)) }));
  expect(verifiedRekey({ ...once, rekeys }, first.caPem)).toBeUndefined();
});
