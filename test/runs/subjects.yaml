# The names that `scripts/test --long NAME` takes, and their test files. Every file belongs to one name at least.

# Capabilities. Each also has the tests in its folder of src/capabilities.
applications:
  - test/integration/{application-life,borrowed-rights,deleted-application}.*
  - test/lab/dead-board-volumes.*
backups:
  - test/lab/{backup,board-backups,dead-card,rehearsal,restored-fleet,stolen-backups,upgraded-data}.*
  - test/dashboard/backups.*
board-jobs:
  - test/{dashboard,integration,lab,simulation}/**/board-job*
board-settings:
  - test/{dashboard,integration,lab,systems}/**/board-settings*
bridges:
  - test/{disk,integration,lab}/*bridge*
  - test/simulation/bridges/**
compose:
  - test/{integration,lab}/**/compose*
  - test/lab/{shops,upgraded-shops}.*
  - test/integration/{env-files,look-alike-projects,pasted-advice,waiting-networks}.*
demo:
  - test/dashboard/demo.*
deploy:
  - test/dashboard/deploy.*
  - test/lab/{dashboard-tasks,everyday}.*
devices:
  - test/lab/devices.*
history:
  - test/{disk,lab}/*history.*
  - test/integration/forged-reports.*
  - test/simulation/reports/**
images:
  - test/{dashboard,integration,lab}/**/image*
ingress:
  - test/lab/{guides,home-path}.*
  - test/integration/unserved-ingresses.*
install:
  - test/{image,install}/**
  - test/integration/prepared-card.*
  - test/lab/{executable,quickstart,replace-board}.*
  - test/dashboard/waiting.*
monitoring:
  - src/telemetry/**
  - test/{integration,lab}/{monitoring,telemetry}*
  - test/dashboard/images-alerts.*
names:
  - test/lab/names.*
remote-access:
  - test/lab/remote-access.*
rollouts:
  - test/{lab,simulation/rollouts}/rollout*
  - test/integration/{pinned,project}-*
  - test/lab/guides.*
sites:
  - test/simulation/sites/**
  - test/{lab,simulation/copies}/{site,standby}*
sources:
  - test/integration/{*source*,kustomize.*,sops.*}
  - test/dashboard/editor-and-git.*
theft:
  - test/{integration,lab}/{encryption,owner-returns,rekey,stolen-backups,theft-and-loss}.*
updates:
  - test/{disk,lab}/*updates.*
upgrades:
  - src/{migrations,previous-release}/**
  - test/integration/{upgrade/**,fuzz/release-lists.*,previous-status-messages.*}
  - test/{disk,lab,simulation/rollouts}/*{mixed,stored,upgrade}*
volumes:
  - test/simulation/{copies,rehearsal}/**
  - test/{disk,integration,lab}/**/*{application-data,claim,copied,copy,data-verdicts,newest-data,positions,rehearsal,trash,volume}*

# The rooms.
agent:
  - src/{agent,boards,daemon,doctor,lib,platform,protocol}/**
  - test/{disk,integration}/{flapping-board,full-slice,pod-output}.*
  - test/lab/{board-loss,faults,healing,podman,streams}.*
api:
  - src/{api,api-machinery,apiserver,cli,client,controllers,scheduler}/**
  - test/integration/{commands-*,helm,namespace-share,operator,prune-needed-values,references,removal-while-away,typed-files-commands}.*
  - test/lab/{client-libraries,daemon-set,kubectl*,namespace-owner,removal-while-away,watch-resume}.*
consensus:
  - src/{platform/mqtt,raft,replication,store}/**
  - test/{crash,linearizability,simulation}/*
  - test/{disk,integration/fuzz}/{crash-images,log-damage,mqtt-packets,small-disk}.*
  - test/lab/{consensus,faults,former-voters,operations,voter-only}.*
dashboard:
  - "{src,test}/dashboard/**"
  - test/lab/dashboard*
network:
  - src/{network,platform/host/network,platform/nftables}/**
  - src/daemon/**/{doorbell,earlier-clock,from-outside,moving,relayed-paths}.*
  - test/lab/{hotspot-and-proxy,network-policies,one-port,quiet-tunnels,service-traffic,small-uplink,taken-ports}.*

# The whole.
manual:
  - test/lab/{guides,quickstart,stories,tutorials}.*
  - test/dashboard/manual.*
ten-years:
  - test/lab/ten-years.*
large-fleet:
  - test/lab/{idle-shops,large-fleet}.*
slow-boards:
  - test/lab/slow-boards.*
tools:
  - scripts/**
  - test/{architecture,runs,support}/**
  - test/lab/{dev,lab,own-files,routers,used-boards}.*
