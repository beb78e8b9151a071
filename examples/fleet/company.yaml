# A company of six seats: on three nodes each holds two, on two nodes three.
# Every key is explained in examples/acme/company.yaml.

company:
  name: Acme

roles:
  - {handle: lead, title: Team lead, runner: {echo: {}}}
  - {handle: writer, title: Writer, runner: {echo: {}}}
  - {handle: reviewer, title: Reviewer, runner: {echo: {}}}
  - {handle: support, title: Customer support, runner: {echo: {}}}
  - {handle: ops, title: Operations, runner: {echo: {}}}
  - {handle: research, title: Research, runner: {echo: {}}}
