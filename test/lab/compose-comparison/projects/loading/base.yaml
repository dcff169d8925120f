services:
  base:
    {
      image: "probe:plain",
      environment: { BASE: "yes", ORDER: from the base },
      cap_add: [NET_ADMIN],
      working_dir: /www,
    }
