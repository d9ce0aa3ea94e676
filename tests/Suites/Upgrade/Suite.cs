using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade;

/// <summary>A cluster that goes from one version to the next while it is used.</summary>
/// <param name="program">The present <c>actorbroker</c>.</param>
/// <param name="work">Where nodes may have their directories.</param>
internal sealed class Suite(string program, string work, CheckReport report)
{
    private const string Feature = "metadata.version";

    /// <summary>The highest level of this version.</summary>
    private const short Newest = 33;

    private const string ShareFeature = "share.version";
    private const short NewestShareLevel = 2;
    private const string MirrorFeature = "mirror.version";
    private const string TieringFeature = "tiering.version";
    private const string ServicesFeature = "services.version";

    /// <summary>Whatever is another after so long stays so.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    /// <summary>Nodes start with what an earlier version has left, and the upgrade is finalised.</summary>
    public async Task OpenAsync(Release release)
    {
        foreach (var (name, count) in Keeper.Clusters)
        {
            var nodes = new Nodes(Path.Combine(work, $"{release.Name}-{name}"), count, Nodes.FreePort());
            var view = Keeper.Unpack(release, name, nodes);
            await nodes.StartAsync(program, KeptData.Settings);
            await AddAsync($"{release.Name} {name}: clients see what they saw", nodes, view);
            await RaiseAsync(nodes, release);
            nodes.Replace(1, program);
            await AddAsync($"{release.Name} {name}: and after a restart", nodes, view);
            if (release.HasLinks && count > 1)
            {
                await CheckLinkAsync(nodes);
            }

            nodes.Stop();
        }
    }

    /// <summary>Nodes of an earlier version are replaced one by one, and back, and again; then the level is raised, and there is no way back.</summary>
    /// <param name="earlier">The program of the earlier version.</param>
    /// <param name="config">Its settings file, which the nodes keep.</param>
    public async Task RollAsync(Release release, string earlier, string config)
    {
        var nodes = new Nodes(Path.Combine(work, "rolled"), 3, Nodes.FreePort(), config);
        await nodes.StartAsync(earlier);
        await using var load = await Load.StartAsync(nodes.Bootstrap, 3);

        Roll(nodes, load, "later", program, 1, 2);
        Raise(nodes, Feature, Newest); // too early: it is refused, or an earlier version says yes to what it does not know, and nothing comes of it
        if (release is { Level: Newest, HasLinks: false })
        {
            foreach (var feature in new[] { MirrorFeature, TieringFeature })
            {
                var (isDone, output) = Raise(nodes, feature, 1);
                report.Add($"{feature} is not raised while an earlier version runs", !isDone, output);
            }
        }

        if (!release.HasCheckpoints)
        {
            var (isDone, output) = Raise(nodes, ServicesFeature, 1);
            report.Add($"{ServicesFeature} is not raised while an earlier version runs", !isDone, output);
        }

        Roll(nodes, load, "later", program, 3);
        await LevelIsAsync(nodes, release.Level);
        Roll(nodes, load, "earlier", earlier, 3, 2, 1);
        Roll(nodes, load, "later", program, 1, 2, 3);
        await RaiseAsync(nodes, release);
        if (release.Level < Newest)
        {
            await CheckRejectedAsync(nodes, earlier);
        }

        Roll(nodes, load, "later", program, 1);
        await load.JudgeAsync(report);
        nodes.Stop();
    }

    private async Task CheckRejectedAsync(Nodes nodes, string earlier)
    {
        nodes.Replace(3, earlier);
        await Nodes.Await("the earlier version says why it cannot run", () => Task.FromResult(Rejection() is not null));
        report.Add("then the earlier version is refused", true, Rejection()!.Trim());
        nodes.Replace(3, program);

        // 0.1.0 stops at an unknown record, and later releases at an unknown level.
        string? Rejection() => nodes.LogOf(3).Split('\n').FirstOrDefault(static line =>
            line.Contains("which this broker does not know", StringComparison.Ordinal)
            || line.Contains("the version that ran here before", StringComparison.Ordinal));
    }

    private void Roll(Nodes nodes, Load load, string version, string to, params int[] ids)
    {
        foreach (var id in ids)
        {
            var (clock, before) = (Stopwatch.StartNew(), load.Acknowledged);
            nodes.Roll(id, to);
            report.Add($"node {id} starts with the {version} version", load.Acknowledged > before, $"in sync after {clock.Elapsed.TotalSeconds:0.0} s, {load.Acknowledged - before} records meanwhile");
        }
    }

    /// <summary>Nodes that have just started may not have read all groups yet.</summary>
    private async Task AddAsync(string check, Nodes nodes, string view)
    {
        var (now, clock) = ("", Stopwatch.StartNew());
        await Nodes.Await("clients can read everything", async () => (now = await KeptView.TellAsync(nodes.Bootstrap, CancellationToken.None)) == view || clock.Elapsed > Settling);
        var (saw, see) = (view.Split('\n'), now.Split('\n'));
        report.Add(check, now == view, now == view ? $"{see.Length} lines" : $"not any more: {string.Join(" | ", saw.Except(see).Take(3))}; new: {string.Join(" | ", see.Except(saw).Take(3))}");
    }

    private async Task LevelIsAsync(Nodes nodes, short level)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = nodes.Bootstrap });
        var features = await admin.Features.DescribeAsync();
        var share = features.Single(static feature => feature.Name == ShareFeature).Level;
        var expectedShare = level == Newest ? NewestShareLevel : 1;
        report.Add($"{ShareFeature} is {expectedShare}", share == expectedShare, $"{ShareFeature} {share}");
        var found = features.Single(static feature => feature.Name == Feature);
        report.Add($"the cluster is at level {level}", found.Level == level, $"{Feature} {found.Level}, known are {found.MinLevel} to {found.MaxLevel}");
    }

    private async Task RaiseAsync(Nodes nodes, Release release)
    {
        await LevelIsAsync(nodes, release.Level);
        if (!release.HasLinks)
        {
            EnableLinksAndTiering(nodes);
        }

        var (isRaised, response) = Run(nodes, "features", "finalize");
        report.Add("the upgrade is finalised", isRaised, response);
        await LevelIsAsync(nodes, Newest);
    }

    private void EnableLinksAndTiering(Nodes nodes)
    {
        var (isCreated, rejection) = CreateLink(nodes, source: nodes);
        report.Add($"links wait for {MirrorFeature}", !isCreated && rejection.Contains(MirrorFeature, StringComparison.Ordinal), rejection);
        var (isDone, output) = Raise(nodes, MirrorFeature, 1);
        report.Add($"{MirrorFeature} is raised", isDone, output);
        (isDone, output) = Raise(nodes, TieringFeature, 1);
        report.Add($"{TieringFeature} is raised", isDone, output);
    }

    /// <summary>An upgraded cluster mirrors a new one, retains the link through a restart, and can no longer lower the level.</summary>
    private async Task CheckLinkAsync(Nodes nodes)
    {
        var source = new Nodes($"{nodes.Directory}-source", 1, Nodes.FreePort());
        await source.StartAsync(program);
        Run(source, "topics", "--create", "--topic", "linked");
        var (isDone, output) = CreateLink(nodes, source);
        report.Add("a link is created after the upgrade", isDone, output);
        await Nodes.Await("the mirror exists", () => Task.FromResult(Run(nodes, "topics", "--describe", "--topic", "linked").IsDone));
        source.Stop();
        nodes.Stop();
        await nodes.StartAsync(program, KeptData.Settings);

        output = Run(nodes, "topics", "--alter", "--topic", "linked", "--partitions", "9").Output;
        report.Add("the topic is still a mirror after a restart", output.Contains("link 'upgraded'", StringComparison.Ordinal), output);
        output = Run(nodes, "features", "--disable", "--feature", MirrorFeature).Output;
        report.Add($"{MirrorFeature} stays raised", output.Contains("cannot be downgraded", StringComparison.Ordinal), output);
    }

    private (bool IsDone, string Output) CreateLink(Nodes nodes, Nodes source) =>
        Run(nodes, "links", "--create", "--link", "upgraded", "--source", source.Bootstrap, "--topics", "linked");

    private (bool IsDone, string Output) Raise(Nodes nodes, string feature, short level) =>
        Run(nodes, "features", "--upgrade", "--feature", $"{feature}={level}");

    private (bool IsDone, string Output) Run(Nodes nodes, params string[] arguments) =>
        CommandLine.Run(program, nodes.Bootstrap, arguments);
}
