import { once } from "node:events";
import type { AddressInfo } from "node:net";
import tls, { type ConnectionOptions, type TLSSocket } from "node:tls";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { createHttpListener } from "#apiserver/http/http-listener.ts";
import { silentLogger } from "#lib/logger.ts";
import { TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { connectToBoard, createBoardServer, renewBoardServer } from "../board/mesh-tls.ts";
import { BrokerListener } from "../mqtt/broker-listener.ts";
import { lacksAes, preferChaCha20 } from "./cipher-order.ts";

const address = "127.0.0.1";
const aesFirst = tls.DEFAULT_CIPHERS;
const chaCha20 = "TLS_CHACHA20_POLY1305_SHA256";
const credentials = await (await TestFleet.create()).board("b1");

afterEach(() => {
  tls.DEFAULT_CIPHERS = aesFirst;
});

it.each([
  ["a Pi 4", "processor\t: 0\nFeatures\t: fp asimd evtstrm crc32 cpuid\n", true],
  ["a Pi 5", "processor\t: 0\nFeatures\t: fp asimd evtstrm aes pmull sha1 sha2 crc32\n", false],
  ["an old PC", "flags\t\t: fpu sse2 ssse3\nvmx flags\t: vnmi\n", true],
  ["a PC", "flags\t\t: fpu sse2 aes avx\nvmx flags\t: vnmi\n", false],
  ["a list that is cut off", "flags\t\t: fpu sse2", false],
  ["a system that does not tell", "", false],
])("reads whether %s lacks AES", (_, cpuinfo, expected) => {
  expect(lacksAes(cpuinfo)).toBe(expected);
});

/** Each starts a server, renews its certificate, and returns its port. */
const servers = {
  async api(): Promise<number> {
    const files = { certPem: credentials.certificatePem, keyPem: credentials.keyPem, caPem: credentials.caPem };
    const listener = createHttpListener({ tls: files, address, port: 0, log: silentLogger });
    await listener.listen();
    onTestFinished(() => listener.close());
    listener.setTls(files);
    return listener.port;
  },
  async broker(): Promise<number> {
    const listener = new BrokerListener({
      address,
      port: 0,
      setting: "ports.mqtt",
      minVersion: "TLSv1.2",
      requiresCertificate: false,
      handshakeMsMax: 60_000,
      connectionsMax: 10,
      logger: silentLogger,
      onConnection: (socket) => socket.on("error", () => {}),
      credentials,
    });
    await listener.listen();
    onTestFinished(() => listener.close(() => {}));
    listener.reload(credentials);
    return listener.port;
  },
  async mesh(): Promise<number> {
    const server = createBoardServer(credentials, (_, socket) => socket.resume());
    await once(server.listen(0, address), "listening");
    onTestFinished(() => void server.close());
    renewBoardServer(server, credentials);
    return (server.address() as AddressInfo).port;
  },
};

function cipherOf(socket: TLSSocket): string {
  const { standardName } = socket.getCipher();
  socket.destroy();
  return standardName;
}

async function cipherAt(port: number, options: ConnectionOptions = {}): Promise<string> {
  const { caPem: ca, certificatePem: cert, keyPem: key } = credentials;
  const socket = tls.connect({ host: address, port, ca, cert, key, checkServerIdentity: () => undefined, ...options });
  await once(socket, "secureConnect");
  return cipherOf(socket);
}

describe.each(Object.entries(servers))("the %s server", (_, start) => {
  it("without AES uses ChaCha20, and still serves a client that has only AES", async () => {
    preferChaCha20();
    const port = await start();
    expect(await cipherAt(port, { ciphers: aesFirst })).toBe(chaCha20);
    expect(await cipherAt(port, { ciphers: "TLS_AES_128_GCM_SHA256" })).toBe("TLS_AES_128_GCM_SHA256");
  });

  it("with AES uses it, except with a client without AES", async () => {
    const port = await start();
    expect(await cipherAt(port)).toBe("TLS_AES_256_GCM_SHA384");
    preferChaCha20();
    expect(await cipherAt(port)).toBe(chaCha20);
  });
});

it("also prefers ChaCha20 in TLS 1.2", async () => {
  preferChaCha20();
  expect(await cipherAt(await servers.api(), { ciphers: aesFirst, maxVersion: "TLSv1.2" })).toContain("CHACHA20");
});

it("a board without AES gets ChaCha20 from one with AES", async () => {
  const port = await servers.mesh();
  preferChaCha20();
  const caller = { localAddress: address, credentials };
  const socket = await connectToBoard({ name: "b1", address }, port, caller, new AbortController().signal);
  expect(cipherOf(socket)).toBe(chaCha20);
});
