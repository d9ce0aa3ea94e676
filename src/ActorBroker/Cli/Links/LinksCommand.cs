using System.CommandLine;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Links;

/// <summary><c>links</c>: manages the cluster links that mirror topics into this cluster.</summary>
internal sealed class LinksCommand
{
    private const long DefaultSwitchTimeoutMs = 300_000;

    private readonly CommandContext context;
    private readonly ClusterAccess access = new();
    private readonly LinkSettingsOptions settings = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> link = CommonOptions.Text("--link", "name", "The link's name.");
    private readonly Option<string[]> topic = CommonOptions.Texts("--topic", "name", "A mirror topic to act on. Default: the whole link.");
    private readonly Option<int?> partition = CommonOptions.Number("--partition", "With --resume or --verify: only this partition.");
    private readonly Option<bool> skipGap = CommonOptions.Flag(
        "--skip-gap",
        "With --resume: continue after the records that the source deleted before they were mirrored, or accept missed tombstones.");
    private readonly Option<bool> truncate = CommonOptions.Flag(
        "--truncate", "With --resume: discard the mirrored records that the source no longer has. After missed tombstones, copy again.");
    private readonly Option<long?> maxLag = CommonOptions.LongNumber(
        "--max-lag", "records", "With --wait: the total lag to wait for. Default: 0.");
    private readonly Option<long?> fromOffset = CommonOptions.LongNumber(
        "--from-offset", "offset", "With --verify: the offset to start at. Default: the first that both clusters retain.");
    private readonly Option<long?> timeout = CommonOptions.LongNumber(
        "--timeout-ms", "ms", $"How long to wait. Default: {DefaultSwitchTimeoutMs} for a switch, and no limit for --wait.").AsDuration();
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Validate the change and show its effect, without applying it.");
    private readonly Option<bool> yes = new("--yes", "--force")
    {
        Description = "Skip the confirmation prompt. Non-interactive runs never prompt, but need it for a --reverse that discards records.",
    };
    private readonly Dictionary<Option<bool>, (Func<LinkCall, ParseResult, Task> Run, Option[] Options)> actions = [];

    private LinksCommand(CommandContext context)
    {
        this.context = context;
        Option[] selection = [link, topic, settings.Topics];
        Option[] switching = [.. selection, timeout, dryRun, yes];
        Add("--list", "List the links with their state and lag.", static async (call, _) => call.Print.List(await call.DescribeAsync()));
        Add("--describe", "Show a link's settings, and each partition's lag in records and seconds.", DescribeAsync, selection);
        Add("--create", "Create a link that mirrors --topics from --source.", CreateAsync, [link, .. settings.All, dryRun]);
        Add("--alter", "Change the specified settings of a link.", AlterAsync, [link, .. settings.All, settings.Removals, dryRun]);
        Add("--wait", "Wait until a link has caught up.", WaitAsync, [.. selection, maxLag, timeout]);
        Add("--pause", "Pause mirroring. The topics stay read-only.", PauseAsync, [.. selection, dryRun]);
        Add("--resume", "Resume paused topics or stopped partitions, or cancel a promotion.", ResumeAsync,
            [.. selection, partition, skipGap, truncate, dryRun, yes]);
        Add("--verify", "Compare both clusters batch by batch, and exit with 1 if they differ.", VerifyAsync,
            [.. selection, partition, fromOffset]);
        Add("--promote", "Wait for a lag of 0, reconcile topics and groups, and make the topics writable.",
            (call, arguments) => SwitchAsync(call, arguments, ClusterLinkAction.Promote), switching);
        Add("--failover", "Make the topics writable without the source, and report what may be missing.",
            (call, arguments) => SwitchAsync(call, arguments, ClusterLinkAction.Failover), switching);
        Add("--reverse", "On a link's old source: mirror back from --source, and discard the records that it does not have.", ReverseAsync,
            [.. switching, .. settings.All]);
        Add("--delete", "Delete a link after its topics were switched or deleted.", DeleteAsync, link, dryRun, yes);

        void Add(string flag, string description, Func<LinkCall, ParseResult, Task> run, params Option[] options) =>
            actions.Add(CommonOptions.Flag(flag, description), (run, options));
    }

    private IEnumerable<Option> ActionOptions => actions.Values.SelectMany(static action => action.Options).Distinct();

    public static Command Build(CommandContext context)
    {
        var self = new LinksCommand(context);
        var command = new ActionCommand(
            "links", "Mirror topics from another cluster with identical offsets, and switch between the clusters.",
            flag => self.actions[flag].Options);
        foreach (var option in (Option[])[.. self.actions.Keys, .. self.ActionOptions])
        {
            command.Add(option);
        }

        command.Add(self.access);
        command.Add(self.json);
        command.SetAction(self.RunAsync);
        return command;
    }

    private static async Task DescribeAsync(LinkCall call, ParseResult _) => call.Print.Describe(await call.DescribeAsync());

    private static Task PauseAsync(LinkCall call, ParseResult _) => ChangeAsync(call, ClusterLinkAction.Pause, call.Request, "Paused");

    private static async Task ChangeAsync(LinkCall call, ClusterLinkAction action, ClusterLinkRequest request, string done)
    {
        var result = await call.ChangeAsync(action, request);
        var subject = request.Topics is null ? $"link {call.Link}" : $"{result.Topics.Count} topic(s) of link {call.Link}";
        call.Print.Result(result, request.DryRun ? $"Dry run: {subject} would be {done.ToLowerInvariant()}." : $"{done} {subject}.");
    }

    private static long? NonNegative(ParseResult arguments, Option<long?> option) => arguments.GetValue(option) is var value && value < 0
        ? throw CommandException.Usage($"{option.Name} must not be negative.")
        : value;

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, [.. actions.Keys]);
        var (run, allowed) = actions[action];
        if (ActionOptions.Except(allowed).FirstOrDefault(option => arguments.GetResult(option) is { Implicit: false }) is { } extra)
        {
            throw CommandException.Usage($"{extra.Name} cannot be used with {action.Name}.");
        }

        var name = action.Name is "--list" or "--describe" ? arguments.GetValue(link) : CommonOptions.Required(arguments, link);
        var request = new ClusterLinkRequest(name)
        {
            Topics = TopicPattern(arguments), Partition = arguments.GetValue(partition), DryRun = arguments.GetValue(dryRun),
        };
        await using var admin = new KafkaAdmin(access.Settings(arguments).Admin());
        var call = new LinkCall(context, admin.Links, request, arguments.GetValue(json), cancellation);
        try
        {
            // These two may name topics that the link does not have yet.
            if (action.Name is not ("--wait" or "--reverse"))
            {
                await CheckTopicsAsync(call, arguments.GetRequiredValue(topic));
            }

            await run(call, arguments);
            return ExitCode.Ok;
        }
        finally
        {
            context.EndProgress();
        }
    }

    /// <summary>Rejects a misspelled topic, which would otherwise be left out of a switch unnoticed.</summary>
    private static async Task CheckTopicsAsync(LinkCall call, string[] names)
    {
        var links = names is [] ? [] : await call.Admin.ListAsync(call.Cancellation);
        if (links.FirstOrDefault(one => one.Name == call.Request.Link) is { } found
            && names.Except(found.Topics.Select(static one => one.Name)).FirstOrDefault() is { } missing)
        {
            throw new CommandException($"link {found.Name} has no topic {missing}. Use --describe to see its topics.");
        }
    }

    private string? TopicPattern(ParseResult arguments)
    {
        var pattern = arguments.GetValue(settings.Topics);
        if (arguments.GetRequiredValue(topic) is [_, ..] names)
        {
            return pattern is null
                ? string.Join('|', names.Select(Regex.Escape))
                : throw CommandException.Usage("--topic and --topics are mutually exclusive.");
        }

        try
        {
            return pattern is null ? null : new Regex(pattern).ToString();
        }
        catch (RegexParseException error)
        {
            throw CommandException.Usage($"--topics: expected a regular expression such as 'orders.*|payments'. {error.Message}");
        }
    }

    private Task CreateAsync(LinkCall call, ParseResult arguments)
    {
        CommonOptions.Required(arguments, settings.Topics);
        var given = settings.Read(arguments, context);
        return given.ContainsKey(ClusterLinkKeys.Source)
            ? ChangeAsync(call, ClusterLinkAction.Create, call.Request with { Topics = null, Settings = given }, "Created")
            : throw CommandException.Usage($"{settings.Source.Name} is required.");
    }

    private Task AlterAsync(LinkCall call, ParseResult arguments) => settings.Read(arguments, context) is { Count: > 0 } given
        ? ChangeAsync(call, ClusterLinkAction.Alter, call.Request with { Topics = null, Settings = given }, "Altered")
        : throw CommandException.Usage("--alter requires a setting to change, such as --topics, --bandwidth or --source-config.");

    private Task WaitAsync(LinkCall call, ParseResult arguments) => LinkCatchUp.RunAsync(
        call, arguments.GetRequiredValue(topic), NonNegative(arguments, maxLag) ?? 0, NonNegative(arguments, timeout) ?? long.MaxValue);

    private Task VerifyAsync(LinkCall call, ParseResult arguments) => LinkVerifyRun.RunAsync(call, NonNegative(arguments, fromOffset) ?? 0);

    private async Task ResumeAsync(LinkCall call, ParseResult arguments)
    {
        var resolution = (arguments.GetValue(skipGap), arguments.GetValue(truncate)) switch
        {
            (true, true) => throw CommandException.Usage("--skip-gap and --truncate are mutually exclusive."),
            (true, _) => ClusterLinkResolution.SkipGap,
            (_, true) => ClusterLinkResolution.Truncate,
            _ => ClusterLinkResolution.Retry,
        };
        var request = call.Request with { Resolution = resolution };
        if (resolution != ClusterLinkResolution.Retry && !request.DryRun && !arguments.GetValue(yes) && context.InputIsTerminal)
        {
            var preview = await call.ChangeAsync(ClusterLinkAction.Resume, request with { DryRun = true });
            call.Prompt.Result(preview, "The mirror gives up these records permanently.");
            await context.ConfirmAsync("Continue?", isSure: false, call.Cancellation);
        }

        await ChangeAsync(call, ClusterLinkAction.Resume, request, "Resumed");
    }

    private Task ReverseAsync(LinkCall call, ParseResult arguments)
    {
        var given = settings.Read(arguments, context);
        given.Remove(ClusterLinkKeys.Topics);
        return SwitchAsync(call with { Request = call.Request with { Settings = given } }, arguments, ClusterLinkAction.Reverse);
    }

    private Task SwitchAsync(LinkCall call, ParseResult arguments, ClusterLinkAction action) =>
        new LinkSwitchRun(call, action).RunAsync(arguments.GetValue(yes), NonNegative(arguments, timeout) ?? DefaultSwitchTimeoutMs);

    private async Task DeleteAsync(LinkCall call, ParseResult arguments)
    {
        await context.ConfirmAsync(
            $"Delete link {call.Link}? It can no longer be verified or reversed.", call.Request.DryRun || arguments.GetValue(yes),
            call.Cancellation);
        await ChangeAsync(call, ClusterLinkAction.Delete, call.Request, "Deleted");
    }
}
