using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Hocon;

namespace ActorBroker.Cli.Settings;

/// <summary><c>quotas</c>: how much users, clients and addresses may do.</summary>
internal sealed class QuotasCommand(CommandContext context)
{
    /// <summary>Kafka's names, and what their values count.</summary>
    private static readonly Dictionary<string, string> Units = new()
    {
        ["producer_byte_rate"] = "bytes/s for each node",
        ["consumer_byte_rate"] = "bytes/s for each node",
        ["request_percentage"] = "% of a thread for each node",
        ["controller_mutation_rate"] = "partitions/s",
        ["max_connections"] = "connections for each node",
        ["max_queues"] = "queues and entities",
        ["max_partitions"] = "partitions",
        ["max_memory_bytes"] = "bytes for each node",
        ["max_stored_bytes"] = "bytes for each node",
        ["connection_creation_rate"] = "connections/s for each node",
    };

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string[]> set = CommonOptions.Texts(
        "--set", "quota=value", $"Set a quota: {string.Join(", ", Units.Keys.SkipLast(1))}, or {Units.Keys.Last()} for IP addresses.");
    private readonly Option<string[]> remove = new("--remove")
    {
        Description = "Remove the named quota, or all quotas if no name is given. Can be repeated.",
        HelpName = "quota",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<bool> usage = CommonOptions.Flag(
        "--usage", "Show what users use of their quotas, on the node where each uses most. Can be combined with --user.");

    private readonly Option<string?> user = CommonOptions.Text("--user", "name", "The user.");
    private readonly Option<string?> client = CommonOptions.Text(
        "--client", "id", "The client id. Can be combined with --user or --user-defaults.");
    private readonly Option<string?> ip = CommonOptions.Text("--ip", "address", "The client IP address.");
    private readonly Option<bool> userDefaults = CommonOptions.Flag("--user-defaults", "Select the default quotas for users.");
    private readonly Option<bool> clientDefaults = CommonOptions.Flag("--client-defaults", "Select the default quotas for client ids.");
    private readonly Option<bool> ipDefaults = CommonOptions.Flag("--ip-defaults", "Select the default quotas for IP addresses.");

    public static Command Build(CommandContext context)
    {
        var self = new QuotasCommand(context);
        var command = new Command("quotas", "Show, set and remove quotas for users, clients and IP addresses.")
        {
            self.set, self.remove, self.usage,
            self.user, self.client, self.ip, self.userDefaults, self.clientDefaults, self.ipDefaults, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var subjects = Subjects(arguments);
        var changes = arguments.GetRequiredValue(set).Select(Change).ToList();
        var removed = arguments.GetResult(remove) is null ? null : arguments.GetValue(remove) ?? [];
        if ((changes.Count > 0 || removed is not null) && subjects.Count == 0)
        {
            throw CommandException.Usage("--set and --remove need an entity: --user, --client, --ip or their defaults.");
        }

        changes.AddRange((removed ?? []).Select(static key => new QuotaChange(Known(key, "--remove"), null)));
        await using var admin = access.Admin(arguments);
        if (arguments.GetValue(usage))
        {
            if (changes.Count > 0 || removed is not null || subjects is not ([] or [{ Type: QuotaSubject.UserType, Name: not null }]))
            {
                throw CommandException.Usage("--usage can be combined only with --user.");
            }

            await ShowUsageAsync(admin, arguments.GetValue(user), arguments.GetValue(json), cancellation);
            return ExitCode.Ok;
        }

        if (removed is { Length: 0 })
        {
            var now = await admin.Quotas.DescribeAsync(subjects, strict: true, cancellation);
            changes.AddRange(now.SelectMany(static one => one.Values.Keys).Except(changes.Select(static change => change.Key)).Select(static key => new QuotaChange(key, null)));
        }

        if (changes.Count > 0)
        {
            await admin.Quotas.AlterAsync(subjects, changes, cancellation: cancellation);
            var done = removed is not null && CommandInvocation.Confirms(arguments) && arguments.GetRequiredValue(set) is []
                ? $"Removed {string.Join(", ", changes.Select(static change => change.Key))} from"
                : "Changed";
            context.Done(
                $"{done} the quotas of {string.Join(" and ", subjects.Select(Name))}.", new { Subjects = subjects, Changes = changes });
        }
        else if (removed is null)
        {
            Show(await admin.Quotas.DescribeAsync(subjects, cancellation: cancellation), arguments.GetValue(json));
        }

        return ExitCode.Ok;
    }

    private List<QuotaSubject> Subjects(ParseResult arguments)
    {
        var subjects = new List<QuotaSubject>();
        Add(user, userDefaults, QuotaSubject.User);
        Add(client, clientDefaults, QuotaSubject.Client);
        Add(ip, ipDefaults, QuotaSubject.Ip);
        return subjects.Count > 1 && subjects.Exists(static one => one.Type == QuotaSubject.IpType)
            ? throw CommandException.Usage("IP address quotas cannot be combined with users or clients.")
            : subjects;

        void Add(Option<string?> named, Option<bool> defaults, Func<string?, QuotaSubject> make)
        {
            if (arguments.GetValue(named) is { } name)
            {
                subjects.Add(
                    !arguments.GetValue(defaults)
                        ? make(name)
                        : throw CommandException.Usage($"{named.Name} and {defaults.Name} cannot be used together."));
            }
            else if (arguments.GetValue(defaults))
            {
                subjects.Add(make(null));
            }
        }
    }

    private static QuotaChange Change(string text)
    {
        var (key, value) = CommonOptions.Assignment(text, "--set");
        return double.TryParse(HoconUnits.ToPlainNumber(key, value), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && number > 0 && double.IsFinite(number)
            ? new QuotaChange(Known(key, "--set"), number)
            : throw CommandException.Usage(
                $"--set: {key} must be a number greater than 0, found \"{value}\". Use --remove to remove a quota.");
    }

    private static string Known(string key, string option) =>
        Units.ContainsKey(key) ? key : throw CommandException.Usage($"{option}: expected one of {string.Join(", ", Units.Keys)}, found \"{key}\".");

    private void Show(IReadOnlyList<QuotaDescription> quotas, bool asJson)
    {
        var rows = quotas.Select(static quota => (Names: string.Join(", ", quota.Subjects.OrderByDescending(static one => one.Type).Select(Name)), quota.Subjects, quota.Values))
            .OrderBy(static quota => quota.Names, StringComparer.Ordinal);
        if (asJson)
        {
            context.Json(rows.Select(static quota => new { Subjects = quota.Subjects.Select(static one => new { one.Type, one.Name }), quota.Values }));
            return;
        }

        context.Table(
            ["WHO", "QUOTA", "#VALUE", "UNIT"],
            rows.SelectMany(static quota => quota.Values.OrderBy(static value => value.Key, StringComparer.Ordinal).Select(value => (string[])
            [
                quota.Names, value.Key, value.Value.ToString("0.####", CultureInfo.InvariantCulture), Units.GetValueOrDefault(value.Key, ""),
            ])));
    }

    private async Task ShowUsageAsync(KafkaAdmin admin, string? name, bool asJson, CancellationToken cancellation)
    {
        var brokers = (await admin.DescribeClusterAsync(cancellation)).Brokers;
        var rows = from one in await Diagnosis.LimitChecks.ReadAsync(admin, brokers, cancellation)
                   where name is null || one.Usage.User == name
                   select new { one.Usage.User, one.Usage.ClientId, one.Usage.Quota, one.Usage.Used, one.Usage.Limit, one.Node };
        if (asJson)
        {
            context.Json(rows);
            return;
        }

        context.Table(
            ["USER", "CLIENT", "QUOTA", "#USED", "#LIMIT", "#NODE"],
            rows.Select(static row => (string[])[row.User, row.ClientId, row.Quota, $"{row.Used:0}", $"{row.Limit:0}", $"{row.Node}"]));
    }

    private static string Name(QuotaSubject subject)
    {
        var type = subject.Type switch { QuotaSubject.ClientType => "client", QuotaSubject.IpType => "address", _ => subject.Type };
        return subject.Name is { } name ? $"{type} {name}" : $"any other {type}";
    }
}
