import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { publicKeySha256 } from "../joining/board-record.ts";
import { RemovedBoards } from "../joining/removed-boards.ts";
import { readCertificateState } from "./certificate-records.ts";
import { ClientCertificates } from "./client-certificates.ts";

const authority = await createFleetAuthority("test");
const admin = await openFleetAuthority(authority).signAdmin();

/** Resolves with the server's end of the administrator's connection. */
async function acceptAdmin(): Promise<TLSSocket> {
  const credentials = { cert: admin.certificatePem, key: admin.keyPem };
  const server = createServer({ ...credentials, ca: authority.caPem, requestCert: true });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ ...credentials, host: "127.0.0.1", port, rejectUnauthorized: false });
  const [socket] = await once(server, "secureConnection");
  onTestFinished(() => {
    client.destroy();
    socket.destroy();
    server.close();
  });
  return socket;
}

it("records a certificate whose first connection comes before the store is open", async () => {
  const certificates = new ClientCertificates(new RemovedBoards(), { clock: systemClock, log: silentLogger });
  expect(certificates.admitConnection(await acceptAdmin(), () => {})).toBe(true);
  const { store } = await TestApi.open();
  await certificates.read(store);
  const recordedKeys = async () => [...(await readCertificateState(store.reader)).records.keys()];
  await expect.poll(recordedKeys).toEqual([publicKeySha256(new X509Certificate(admin.certificatePem))]);
});
