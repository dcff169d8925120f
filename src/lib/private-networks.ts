/** The networks whose clients cannot come from the internet: this machine, a LAN or a private VPN. */
export const privateIpv4Networks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"];
export const localNetworks = [
  ...privateIpv4Networks,
  "127.0.0.0/8",
  "169.254.0.0/16",
  "::1/128",
  "fc00::/7",
  "fe80::/10",
];
