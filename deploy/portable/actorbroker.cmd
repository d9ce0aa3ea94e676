@dotnet "%~dp0lib\actorbroker.dll" %*
