using ActorBroker.Harness;
using ActorBroker.Upgrade;
using ActorBroker.Upgrade.Kept;
using ActorBroker.Upgrade.Services;

// See the scripts run and keep, which build what is needed, start this, and stop the nodes that it leaves.
var options = new Options(args, "program", "work", "earlier", "config", "from", "keep", "only");
var (program, work) = (options.Text("program", "artifacts/actorbroker/actorbroker"), options.Text("work", "artifacts/upgrade/nodes"));
if (options.Text("keep", "") is { Length: > 0 } version)
{
    await Keeper.KeepAsync(program, work, Release.Find(version));
    return 0;
}

var report = new CheckReport("upgrade");
var earlier = options.Text("earlier", "");
if (earlier is not "" && Release.Find(options.Text("from", "")).HasTenants)
{
    await new EarlierCopies(program, earlier, work, report).RunAsync();
}

if (options.Text("only", "") == "copies")
{
    report.Close();
    return report.ExitCode;
}

var suite = new Suite(program, work, report);
foreach (var release in Release.All.Prepend(Release.FirstImports).Where(static release => release.HasImports))
{
    await ImportFixture.CheckAsync(program, work, release, report);
}

foreach (var release in Release.All.Prepend(Release.FirstLosses).Where(static release => release.HasLosses))
{
    await LossFixture.CheckAsync(program, work, release, report);
}

foreach (var release in Release.All.Prepend(Release.FirstSteering).Where(static release => release.HasSteering))
{
    await SteeringFixture.CheckAsync(program, work, release, report);
}

foreach (var release in Release.All.Prepend(Release.FirstEventGrid).Where(static release => release.HasEventGrid))
{
    await EventGridFixture.CheckAsync(program, work, release, report);
}

foreach (var release in Release.All)
{
    await suite.OpenAsync(release);
    if (release.HasLinks)
    {
        await ServiceFixture.CheckAsync(program, work, release, report);
    }
}

foreach (var release in Release.All.Prepend(Release.FirstQueues).Where(static release => release.HasQueues))
{
    await QueueFixture.CheckAsync(program, work, release, report);
}

foreach (var release in Release.All.Prepend(Release.FirstMqtt).Where(static release => release.HasMqtt))
{
    await MqttFixture.CheckAsync(program, work, release, report);
}

if (earlier is not "")
{
    var (from, config) = (Release.Find(options.Text("from", "")), options.Text("config", ""));
    await suite.RollAsync(from, earlier, config);
    if (from.HasLinks)
    {
        await ServiceRoll.RunAsync(program, earlier, config, work, report);
    }
}

report.Close();
return report.ExitCode;
