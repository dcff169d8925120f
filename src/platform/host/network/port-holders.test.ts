import { expect, it } from "vitest";
import type { BoardPort } from "#network/services/port-claims.ts";
import { createPortHolders } from "./port-holders.ts";

const tcp = (port: number): BoardPort => ({ protocol: "TCP", port });
const udp = (port: number): BoardPort => ({ protocol: "UDP", port });

/** `outputs` are by program. Other programs are missing. */
async function readHolders(outputs: Readonly<Record<string, string>>, ports: readonly BoardPort[]) {
  const all: Readonly<Record<string, string>> = { ss: "", nft: "", ...outputs };
  const holders = createPortHolders(
    async ([program]) => all[program] ?? Promise.reject(new Error(`no ${program}`)),
    (pid) => pid === 99,
  );
  const found = await holders.read(ports, true);
  return found.map(({ address, port, protocol, name }) => `${address} ${port}/${protocol} ${name}`);
}

it("names the programs that listen, except Bramble", async () => {
  const ss = `udp UNCONN 0 0   127.0.0.53%lo:53   0.0.0.0:* users:(("systemd-resolve",pid=412,fd=13))
udp UNCONN 0 0   0.0.0.0:51821   0.0.0.0:*
udp UNCONN 0 0   [fe80::1]%eth0:53   [::]:* users:(("node",pid=99,fd=30))
tcp LISTEN 0 511 0.0.0.0:80   0.0.0.0:* users:(("nginx",pid=8,fd=6),("nginx",pid=7,fd=6))
tcp LISTEN 0 511 [::]:80   [::]:* users:(("nginx",pid=8,fd=7))
tcp LISTEN 0 511 *:9090   *:* users:(("systemd",pid=1,fd=40),("cockpit-tls",pid=70,fd=3))
tcp LISTEN 0 50  [::ffff:127.0.0.1]:8005   *:* users:(("java",pid=71,fd=3))
tcp LISTEN 0 128 0.0.0.0:22   0.0.0.0:* users:(("sshd",pid=72,fd=3))
`;
  expect(await readHolders({ ss }, [udp(53), udp(51_821), tcp(80), tcp(9090), tcp(8005), udp(22)])).toEqual([
    "127.0.0.53 53/UDP the program systemd-resolve",
    "0.0.0.0 51821/UDP another program",
    "0.0.0.0 80/TCP the program nginx",
    ":: 80/TCP the program nginx",
    "0.0.0.0 9090/TCP the program cockpit-tls",
    "127.0.0.1 8005/TCP the program java",
  ]);
});

it("names Docker's containers, with and without its proxy", async () => {
  const outputs = {
    ss: `tcp LISTEN 0 4096 0.0.0.0:8081 0.0.0.0:* users:(("docker-proxy",pid=5,fd=4))\n`,
    iptables: `-A PREROUTING -i wlan0 -p tcp -m tcp --dport 80 -j DNAT --to-destination 10.0.0.1:80
-A DOCKER ! -i docker0 -p tcp -m tcp --dport 8081 -j DNAT --to-destination 172.17.0.2:80
-A DOCKER -d 192.168.1.11/32 -p udp -m udp --dport 53 -j DNAT --to-destination 172.17.0.3:53
`,
    docker: "album 0.0.0.0:8080-8082->80-82/tcp\npihole 80/tcp, 192.168.1.11:53->53/udp\n",
  };
  expect(await readHolders(outputs, [tcp(80), tcp(8081), udp(53), tcp(53)])).toEqual([
    "0.0.0.0 8081/TCP Docker's container album",
    "192.168.1.11 53/UDP Docker's container pihole",
  ]);
});

it("finds containers in the rules of Podman's networks, and in nftables", async () => {
  const outputs = {
    iptables: `-A CNI-DN-4f2a -p tcp -m tcp --dport 8001 -j DNAT --to-destination 10.88.0.2:80
-A NETAVARK-DN-1D87 -p udp -m udp --dport 9000:9010 -j DNAT --to-destination 10.88.0.3:9000-9010/9000
`,
    nft: `table ip bramble {
\t\tip daddr 10.43.0.1 tcp dport 443 dnat to 192.168.1.11:6443
}
table inet netavark {
\t\tip daddr 192.168.1.11 tcp dport 8002 dnat ip to 10.88.0.4:80
}
table ip docker-bridges {
\t\tiifname != "docker0" tcp dport 8003 counter dnat to 172.17.0.2:80 comment "DNAT"
}
`,
  };
  expect(await readHolders(outputs, [tcp(443), tcp(8001), tcp(8002), tcp(8003), udp(9005), udp(9011)])).toEqual([
    "0.0.0.0 8001/TCP a container of Podman",
    "0.0.0.0 9005/UDP a container of Podman",
    "192.168.1.11 8002/TCP a container of Podman",
    "0.0.0.0 8003/TCP a container of Docker",
  ]);
});
