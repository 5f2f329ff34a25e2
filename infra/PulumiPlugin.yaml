# The components as a package for programs in any language. Run `npm run build:infra`, then
# `pulumi package add <this directory>`.
runtime: nodejs
