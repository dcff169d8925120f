import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { fleetDate } from "#lib/dates.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { publicKeySha256 } from "../joining/board-record.ts";
import { readCertificateState, recordCertificate, revokeCertificates, subjectOf } from "./certificate-records.ts";

const authority = openFleetAuthority(await createFleetAuthority("test"));
const signAdmin = async () => new X509Certificate((await authority.signAdmin()).certificatePem);
const signOther = async () => new X509Certificate((await authority.signFrontProxy()).certificatePem);

it.each([
  ["deletes an ordinary record", { sign: signOther, isRevoked: false, origin: {}, isKept: false }],
  ["keeps the record of a user who was once revoked", { sign: signOther, isRevoked: true, origin: {}, isKept: true }],
  ["keeps the record that shows a voter", { sign: signOther, isRevoked: false, origin: { voter: "b2" }, isKept: true }],
  [
    "keeps the record of a certificate that can be renewed",
    { sign: signAdmin, isRevoked: false, origin: {}, isKept: true },
  ],
])("a voter whose clock is far ahead %s", async (_, { sign, isRevoked, origin, isKept }) => {
  const { store } = await TestApi.open();
  const options = { store, clock: { now: () => fleetDate(Date.now()) } };
  const certificate = await sign();
  if (isRevoked) await revokeCertificates(options, { user: subjectOf(certificate).user });
  await recordCertificate(options, certificate, { isNew: true, ...origin });
  await recordCertificate({ store, clock: { now: () => fleetDate(Date.UTC(2200, 0)) } }, await signAdmin(), {
    isNew: true,
  });
  const { records } = await readCertificateState(store.reader);
  expect(records.has(publicKeySha256(certificate))).toBe(isKept);
});
