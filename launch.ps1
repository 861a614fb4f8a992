# ./launch.ps1 N M USER [options]: a cluster of N front ends and M replicas, and a client for USER.
# All it does itself is find Node.js; scripts/launch.mjs installs, builds, and runs src/tools/cli, which does the rest.

if (-not (Get-Command node -ErrorAction SilentlyContinue)) {
  [Console]::Error.WriteLine('hearsay: Node.js 26 or newer is needed, and no node was found; get it from https://nodejs.org')
  exit 1
}
$check = Join-Path $PSScriptRoot 'scripts/check-node.cjs'
$launch = Join-Path $PSScriptRoot 'scripts/launch.mjs'
# Windows PowerShell sends ASCII to programs unless told otherwise, with ? for every other letter.
$OutputEncoding = New-Object System.Text.UTF8Encoding $false
if ($MyInvocation.ExpectingInput) { $input | node --require $check $launch up @args } else { node --require $check $launch up @args }
exit $LASTEXITCODE
