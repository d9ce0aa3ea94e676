using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Cluster;

/// <summary><c>features</c>, with the actions and options of kafka-features.</summary>
internal sealed class FeaturesCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> describe = CommonOptions.Flag(
        "--describe", "Show the features and their levels. This is the default action.");
    private readonly Option<bool> upgrade = CommonOptions.Flag("--upgrade", "Raise feature levels.");
    private readonly Option<bool> finalize = CommonOptions.Flag(
        "--finalize", "Finalise an upgrade: raise all of Kafka's and ActorBroker's features to their highest levels.");
    private readonly Option<bool> downgrade = CommonOptions.Flag("--downgrade", "Lower feature levels.");
    private readonly Option<bool> disable = CommonOptions.Flag("--disable", "Disable features by setting their level to 0.");
    private readonly Option<bool> mapping = CommonOptions.Flag(
        "--version-mapping", "Show the feature levels of a Kafka release, without connecting to a cluster.");
    private readonly Option<string[]> features = CommonOptions.Texts(
        "--feature", "name=level", "A feature and its new level. With --disable: only the feature name.");
    private readonly Option<string?> release = CommonOptions.Text(
        "--release-version",
        "release",
        $"Use all feature levels of this Kafka release. Default with --version-mapping: {KafkaReleases.Latest}.");
    private readonly Option<bool> isUnsafe = CommonOptions.Flag(
        "--unsafe", "With --downgrade and --disable: proceed even if metadata may be lost.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Validate the change without applying it.");
    private readonly Option<bool> yes = CommonOptions.Yes();

    public static Command Build(CommandContext context)
    {
        var self = new FeaturesCommand(context);
        var command = new Command(
            "features", "Show and change feature levels, which control the features that a mixed-version cluster can use.")
        {
            self.describe, self.finalize, self.upgrade, self.downgrade, self.disable, self.mapping, self.features, self.release,
            self.isUnsafe, self.dryRun, self.yes, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        Option<bool>[] actions = [describe, finalize, upgrade, downgrade, disable, mapping];
        var action = Array.Exists(actions, arguments.GetValue) ? CommonOptions.Single(arguments, actions) : describe;
        if (action == mapping)
        {
            ShowRelease(arguments.GetValue(release) ?? KafkaReleases.Latest, arguments.GetValue(json));
            return ExitCode.Ok;
        }

        await using var admin = access.Admin(arguments);
        if (action == describe)
        {
            Show(await admin.Features.DescribeAsync(cancellation), arguments.GetValue(json));
            return ExitCode.Ok;
        }

        if (action == finalize)
        {
            await FinalizeAsync(admin, arguments, cancellation);
            return ExitCode.Ok;
        }

        var kind = action == upgrade ? FeatureUpdateKind.Upgrade : arguments.GetValue(isUnsafe) ? FeatureUpdateKind.UnsafeDowngrade : FeatureUpdateKind.SafeDowngrade;
        var updates = Updates(arguments, action, kind);
        var isDryRun = arguments.GetValue(dryRun);
        await context.ConfirmAsync(
            $"Downgrade {string.Join(", ", updates.Select(static one => one.Feature))} and lose any metadata that requires a higher level?",
            arguments.GetValue(yes) || isDryRun || kind != FeatureUpdateKind.UnsafeDowngrade,
            cancellation);
        await admin.Features.UpdateAsync(updates, isDryRun, cancellation);
        Report(updates, action, isDryRun);
        return ExitCode.Ok;
    }

    /// <summary>Requests at least this program's levels, because the responding node may be one that has not been upgraded.</summary>
    internal static FeatureLevelUpdate[] PlanFinalization(IReadOnlyList<FeatureDescription> reported) =>
    [
        .. reported.Select(static one => (one.Name, one.MaxLevel))
            .Concat(Metadata.Feature.All.Select(static one => (one.Name, one.MaxLevel)))
            .GroupBy(static one => one.Name, static one => one.MaxLevel)
            .Select(static levels => new FeatureLevelUpdate(levels.Key, levels.Max(), FeatureUpdateKind.Upgrade))
            .Where(update => !reported.Any(one => one.Name == update.Feature && one.Level >= update.Level)),
    ];

    private async Task FinalizeAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetRequiredValue(features) is not [] || arguments.GetValue(release) is not null || arguments.GetValue(isUnsafe))
        {
            throw CommandException.Usage("--finalize raises all features. To choose features or levels, use actorbroker features upgrade.");
        }

        var updates = PlanFinalization(await admin.Features.DescribeAsync(cancellation));
        var isDryRun = arguments.GetValue(dryRun);
        if (updates.Length > 0)
        {
            await context.ConfirmAsync(
                $"Raise {string.Join(", ", updates.Select(static one => one.Feature))}, and give up a rollback to an earlier release?",
                arguments.GetValue(yes) || isDryRun,
                cancellation);
            await admin.Features.UpdateAsync(updates, isDryRun, cancellation);
        }

        Report(updates, upgrade, isDryRun);
    }

    private void Report(FeatureLevelUpdate[] updates, Option<bool> action, bool isDryRun)
    {
        var lines = updates.Select(update => $"{update.Feature} {(isDryRun ? "can be" : "was")} {Outcome(update)}.");
        context.Done(
            string.Join(context.Out.NewLine, lines.DefaultIfEmpty("All features are already at their highest levels.")),
            new { DryRun = isDryRun, Features = updates.Select(static one => new { Name = one.Feature, one.Level }) });

        string Outcome(FeatureLevelUpdate update) => action == disable
            ? "disabled"
            : $"{(action == upgrade ? "upgraded" : "downgraded")} to {KafkaReleases.Name(update.Feature, update.Level)}";
    }

    private FeatureLevelUpdate[] Updates(ParseResult arguments, Option<bool> action, FeatureUpdateKind kind)
    {
        var named = arguments.GetRequiredValue(features);
        if (action == disable)
        {
            return named.Length > 0 ? [.. named.Select(name => new FeatureLevelUpdate(name, 0, kind))] : throw CommandException.Usage("--disable needs --feature.");
        }

        if (arguments.GetValue(release) is not null == named.Length > 0)
        {
            throw CommandException.Usage("either --feature or --release-version is required.");
        }

        return arguments.GetValue(release) is { } wanted
            ? [.. KafkaReleases.Of(wanted).Select(one => new FeatureLevelUpdate(one.Feature, one.Level, kind))]
            : [.. named.Select(static one => CommonOptions.Assignment(one, "--feature")).Select(one => new FeatureLevelUpdate(one.Key, KafkaReleases.Level(one.Key, one.Value), kind))];
    }

    private void ShowRelease(string name, bool asJson)
    {
        var levels = KafkaReleases.Of(name);
        if (asJson)
        {
            context.Json(levels.ToDictionary(static one => one.Feature, static one => one.Level));
            return;
        }

        foreach (var (feature, level) in levels)
        {
            context.Line($"{feature}={level}{(feature == KafkaReleases.Metadata ? $" ({name})" : "")}");
        }
    }

    private void Show(IReadOnlyList<FeatureDescription> found, bool asJson)
    {
        if (asJson)
        {
            context.Json(found);
            return;
        }

        context.Table(
            ["FEATURE", "LEVEL", "LOWEST", "HIGHEST", "#EPOCH"],
            found.Select(static one => (string[])
            [
                one.Name, KafkaReleases.Name(one.Name, one.Level), KafkaReleases.Name(one.Name, one.MinLevel), KafkaReleases.Name(one.Name, one.MaxLevel),
                one.Epoch < 0 ? "-" : one.Epoch.ToString(CultureInfo.InvariantCulture),
            ]));
    }
}
