apiVersion: v2
name: etcd
version: 1.0.0
description: >-
  A stand-in for Bitnami's chart, with a real etcd and the same names, user, claims and data
  directory
