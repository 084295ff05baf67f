# YAML 1.1, as the original reads it
title: yaml
description: >
  Compared with the
  Chaos Toolkit.
configuration: &configuration
  octal: 010
  truth: yes
  text: 1e3
  sixty: 1:30
  date: 2022-08-02
other:
  <<: *configuration
steady-state-hypothesis:
  title: it works
  probes:
    - &probe
      type: probe
      name: ready
      tolerance: 0
      provider: {type: process, path: sh, arguments: [-c, "true"]}
method:
  - type: action
    name: act
    pauses:
      after: 0.1
    provider:
      type: process
      path: echo
      arguments: ["${octal}", "${truth}", "${text}", "${sixty}", "${date}", off, ~, 0x1F, 1_000, 1.5e+3]
  - *probe
