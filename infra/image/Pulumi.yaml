name: binnacle-image
description: Builds Binnacle's container image and pushes it to a registry
runtime:
  name: nodejs
  options:
    typescript: false
main: launcher.mjs
config:
  registry:
    type: string
    description: The registry to push to, such as registry.example.com/team.
  repository:
    type: string
    default: binnacle
    description: The repository in that registry.
  platform:
    type: string
    default: linux/amd64
    description: The nodes' platform, linux/amd64 or linux/arm64.
  tagPrefix:
    type: string
    default: ''
    description: >-
      The start of the tag, which ends in a hash of the contents. Empty uses Binnacle's version.
  base:
    type: string
    default: ''
    description: >-
      The Debian image that provides the libraries. Empty uses the one pinned in the Dockerfile.
