#!/bin/sh
# Runs an interpreter twice: on an empty script, in place of a build, and then on the server.
set -e
"$1" /dev/null
"$@"
