using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Balancing;
using ActorBroker.Cli.Balancing;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Topics;

/// <summary><c>topics</c>, with the options of kafka-topics.</summary>
internal sealed class TopicsCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> create = CommonOptions.Flag("--create", "Create a topic.");
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List the names of topics.");
    private readonly Option<bool> describe = CommonOptions.Flag("--describe", "Show topics with their partitions.");
    private readonly Option<bool> delete = CommonOptions.Flag("--delete", "Delete topics.");
    private readonly Option<bool> alter = CommonOptions.Flag("--alter", "Increase the number of partitions, or change the replication factor.");
    private readonly Option<bool> restore = CommonOptions.Flag(
        "--restore", "Rebuild a tiered topic from the remote store. Without --topic: list the topics in the store.");
    private readonly Option<bool> undelete = CommonOptions.Flag(
        "--undelete", "Bring back a deleted topic with its records, settings and its groups' positions.");
    private readonly Option<bool> protect = CommonOptions.Flag("--protect", "Protect topics against deletion.");
    private readonly Option<bool> unprotect = CommonOptions.Flag("--unprotect", "Lift the protection of topics against deletion.");
    private readonly Option<bool> deleted = CommonOptions.Flag("--deleted", "With --list: list the deleted topics that can be undeleted.");
    private readonly Option<bool> purge = CommonOptions.Flag(
        "--purge", "With --delete: destroy the topic, and all deleted topics with its name, so that they cannot be undeleted.");
    private readonly Option<string?> newName =
        CommonOptions.Text("--as", "topic", "With --undelete: the name under which the topic returns.");
    private readonly Option<bool> allowOffline = CommonOptions.Flag(
        "--allow-offline", "With --undelete: continue if some partitions have no complete copy online. They stay offline.");
    private readonly Option<bool> dryRun = CommonOptions.Flag(
        "--dry-run", "With --restore and --alter --replication-factor: show the result without changing anything.");
    private readonly BalanceArguments balancing = new("--alter --replication-factor, without --partitions");
    private readonly Option<string?> topic = CommonOptions.Text(
        "--topic", "topic",
        "The topic name. With --list, --describe, --delete and --alter: the option is a regular expression, unlike a name without it.");
    private readonly Option<string?> topicId = CommonOptions.Text(
        "--topic-id", "uuid", "With --describe, --restore, --undelete and --delete --purge: the topic's id.");
    private readonly Option<int?> partitions = CommonOptions.Number(
        "--partitions", "The number of partitions. With --alter: the new total.");
    private readonly Option<int?> replicationFactor = CommonOptions.Number("--replication-factor", "The number of replicas per partition.");
    private readonly Option<string?> assignment = CommonOptions.Text(
        "--replica-assignment", "b:b,b:b", "The broker ids for each partition's replicas, instead of partition and replica counts.");
    private readonly Option<string[]> configs = CommonOptions.Texts("--config", "key=value", "With --create and --restore: a topic setting.");
    private readonly Option<bool> ifExists = CommonOptions.Flag(
        "--if-exists", "With --delete, --alter and --describe: do not fail if the topic does not exist.");
    private readonly Option<bool> ifNotExists = CommonOptions.Flag(
        "--if-not-exists", "With --create: do not fail if the topic already exists.");
    private readonly Option<bool> excludeInternal = CommonOptions.Flag(
        "--exclude-internal", "With --list and --describe: exclude internal topics.");
    private readonly Option<bool> underReplicated = CommonOptions.Flag("--under-replicated-partitions", "With --describe: only partitions with fewer in-sync replicas than replicas.");
    private readonly Option<bool> unavailable = CommonOptions.Flag("--unavailable-partitions", "With --describe: only partitions without a leader.");
    private readonly Option<bool> underMinIsr = CommonOptions.Flag(
        "--under-min-isr-partitions",
        "With --describe: only partitions with fewer in-sync replicas than min.insync.replicas, which reject acks=all writes.");
    private readonly Option<bool> atMinIsr = CommonOptions.Flag(
        "--at-min-isr-partitions", "With --describe: only partitions whose in-sync replica count equals min.insync.replicas.");
    private readonly Option<bool> lines = CommonOptions.Flag(
        "--lines", "With --describe: print one line per topic and partition, in the format of kafka-topics.");
    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly Option<bool> withOverrides = CommonOptions.Flag(
        "--topics-with-overrides", "With --describe: only topics that override default settings.");

    public static Command Build(CommandContext context)
    {
        var self = new TopicsCommand(context);
        var command = new Command("topics", "Create, list, describe, alter and delete topics.")
        {
            self.create, self.list, self.describe, self.alter, self.delete, self.restore, self.dryRun,
            self.undelete, self.protect, self.unprotect, self.deleted, self.purge, self.newName, self.allowOffline,
            self.balancing.Cancel, self.balancing.MaxMoves, self.balancing.Throttle, self.balancing.AllowFewerRacks,
            self.topic, self.topicId, self.partitions, self.replicationFactor, self.assignment,
            self.configs, self.ifExists, self.ifNotExists, self.excludeInternal, self.underReplicated, self.unavailable, self.underMinIsr, self.atMinIsr, self.withOverrides, self.lines, self.yes, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, create, list, describe, alter, delete, restore, undelete, protect, unprotect);
        BalanceArguments.Reject(arguments, "requires --list", action == list ? [] : [deleted]);
        BalanceArguments.Reject(arguments, "requires --delete", action == delete ? [] : [purge]);
        BalanceArguments.Reject(arguments, "requires --undelete", action == undelete ? [] : [newName, allowOffline]);
        var newFactor = action == alter && arguments.GetValue(partitions) is null ? arguments.GetValue(replicationFactor) : null;
        if (newFactor is null)
        {
            balancing.RejectAll(arguments);
        }

        if (arguments.GetValue(dryRun) && action != restore && newFactor is null)
        {
            throw CommandException.Usage("--dry-run can only be used with --restore, or with --alter --replication-factor alone.");
        }

        if (action == create || action == delete || action == alter || action == undelete || action == protect || action == unprotect)
        {
            CommonOptions.Required(arguments, topic);
        }

        await using var admin = access.Admin(arguments);
        DeletedTopicActions Deletions() => new(context, admin, arguments.GetValue(topicId), cancellation);

        await (action == create ? CreateAsync(admin, arguments, cancellation)
            : arguments.GetValue(deleted) ? Deletions().ListAsync(MatcherOf(arguments))
            : arguments.GetValue(purge) ? PurgeAsync(admin, Deletions(), arguments, cancellation)
            : action == undelete
                ? Deletions().UndeleteAsync(arguments.GetValue(topic)!, arguments.GetValue(newName), arguments.GetValue(allowOffline))
            : action == protect || action == unprotect
                ? Deletions().ProtectAsync(await NamesAsync(admin, arguments, cancellation), isProtected: action == protect)
            : action == list ? ListAsync(admin, arguments, cancellation)
            : action == describe ? DescribeAsync(admin, arguments, cancellation)
            : newFactor is { } factor ? ChangeFactorAsync(admin, factor, arguments, cancellation)
            : action == alter ? AlterAsync(admin, arguments, cancellation)
            : action == restore ? RestoreAsync(admin, arguments, cancellation)
            : DeleteAsync(admin, arguments, cancellation));
        return ExitCode.Ok;
    }

    private async Task CreateAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var assigned = Assignments(arguments);
        if (assigned is not null && (arguments.GetValue(partitions) ?? arguments.GetValue(replicationFactor)) is not null)
        {
            throw CommandException.Usage("--replica-assignment cannot be used with --partitions or --replication-factor.");
        }

        var wanted = new NewTopic(name, arguments.GetValue(partitions) ?? -1, (short)(arguments.GetValue(replicationFactor) ?? -1))
        {
            ReplicaAssignments = assigned,
            Configs = arguments.GetRequiredValue(configs).Select(config => CommonOptions.Assignment(config, "--config"))
                .ToDictionary(config => config.Key, config => (string?)UnitOptions.SettingValue(config.Key, config.Value)),
        };
        var result = (await admin.CreateTopicsAsync([wanted], cancellation: cancellation)).Single();
        if (result.Error == ErrorCode.TopicAlreadyExists && arguments.GetValue(ifNotExists))
        {
            return;
        }

        result.ThrowIfFailed();
        foreach (var (key, value) in arguments.GetRequiredValue(configs).Select(static text => CommonOptions.Assignment(text, "--config")))
        {
            context.Warn(await TopicSettingWarnings.FindAsync(admin, key, value, cancellation));
        }

        if (arguments.GetValue(json))
        {
            context.Json(new { Topic = name, Id = new TopicId(result.Item.TopicId).ToString(), result.Item.Partitions, result.Item.ReplicationFactor });
        }
        else
        {
            context.Line($"Created topic {name}.");
        }
    }

    private Task RestoreAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(partitions) is not null || arguments.GetValue(assignment) is not null)
        {
            throw CommandException.Usage("--restore cannot be used with --partitions or --replica-assignment.");
        }

        var wanted = new Model.Services.TopicRestoreArguments(Guid.NewGuid(), arguments.GetValue(topic))
        {
            SourceId = arguments.GetValue(topicId),
            ReplicationFactor = arguments.GetValue(replicationFactor) is { } factor ? short.CreateSaturating(factor) : null,
            Configs = arguments.GetRequiredValue(configs).Select(static config => CommonOptions.Assignment(config, "--config"))
                .Reverse().DistinctBy(static config => config.Key)
                .ToDictionary(static config => config.Key, static config => UnitOptions.SettingValue(config.Key, config.Value)),
            DryRun = arguments.GetValue(dryRun),
        };
        return new TopicRestoreAction(context, arguments.GetValue(json)).RunAsync(admin, wanted, cancellation);
    }

    private async Task ListAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var names = (await MatchingAsync(admin, arguments, cancellation)).Select(found => found.Name).ToArray();
        if (arguments.GetValue(json))
        {
            context.Json(names);
        }
        else
        {
            Array.ForEach(names, context.Line);
        }
    }

    private async Task DescribeAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var found = await MatchingAsync(admin, arguments, cancellation);
        if (found.Count == 0)
        {
            if (arguments.GetValue(topic) is { } wanted && !arguments.GetValue(ifExists))
            {
                throw new CommandException($"there is no topic that matches '{wanted}'.");
            }

            return;
        }

        var settings = (await admin.DescribeConfigsAsync(found.Select(one => ConfigResource.Topic(one.Name)), cancellation: cancellation)).ToDictionary(one => one.Resource.Name, one => one.Entries);
        var described = found
            .Select(one => new DescribedTopic(
                one,
                settings.GetValueOrDefault(one.Name, [])
                    .Where(static one => one.Source == ConfigSource.TopicConfig || Model.DeletionProtection.IsShownBy(one.Name, one.Value))
                    .OrderBy(static entry => entry.Name, StringComparer.Ordinal).ToArray(),
                [.. one.Partitions.Where(partition => IsShown(partition, one.Name))]))
            .Where(one => (!arguments.GetValue(withOverrides) || one.Configs.Length > 0) && (one.Partitions.Length > 0 || one.Topic.Partitions.Count == 0))
            .ToArray();

        if (arguments.GetValue(json))
        {
            context.Json(described.Select(one => new
            {
                Topic = one.Topic.Name,
                Id = new TopicId(one.Topic.TopicId).ToString(),
                one.Topic.IsInternal,
                Configs = one.Configs.ToDictionary(entry => entry.Name, entry => entry.Value),
                Partitions = one.Partitions.Select(partition => new { partition.Partition, partition.Leader, partition.LeaderEpoch, partition.Replicas, partition.Isr, partition.OfflineReplicas }),
            }));
            return;
        }

        if (arguments.GetValue(lines))
        {
            var isFiltered = arguments.GetValue(underReplicated) || arguments.GetValue(unavailable) || arguments.GetValue(underMinIsr) || arguments.GetValue(atMinIsr);
            Array.ForEach(described, one => PrintLines(one, isFiltered));
            return;
        }

        foreach (var one in described)
        {
            var replicas = one.Topic.Partitions.Count == 0 ? 0 : one.Topic.Partitions[0].Replicas.Count;
            context.Line($"Topic: {one.Topic.Name}  TopicId: {new TopicId(one.Topic.TopicId)}  PartitionCount: {one.Topic.Partitions.Count}  ReplicationFactor: {replicas}  "
                + $"Configs: {string.Join(',', one.Configs.Select(entry => $"{entry.Name}={entry.Value}"))}");
            context.Table(
                ["#PARTITION", "#LEADER", "#EPOCH", "REPLICAS", "ISR", "OFFLINE"],
                one.Partitions.Select(partition => (string[])
                [
                    Text(partition.Partition), partition.Leader < 0 ? "none" : Text(partition.Leader), Text(partition.LeaderEpoch),
                    Join(partition.Replicas), Join(partition.Isr), Join(partition.OfflineReplicas),
                ]));
        }

        bool IsShown(PartitionDescription partition, string name)
        {
            var least = int.TryParse(settings.GetValueOrDefault(name, []).FirstOrDefault(static entry => entry.Name == "min.insync.replicas")?.Value, out var number) ? number : 1;
            return (!arguments.GetValue(underReplicated) || partition.Isr.Count < partition.Replicas.Count) && (!arguments.GetValue(unavailable) || partition.Leader < 0)
                && (!arguments.GetValue(underMinIsr) || partition.Isr.Count < least) && (!arguments.GetValue(atMinIsr) || partition.Isr.Count == least);
        }
    }

    private void PrintLines(DescribedTopic one, bool isFiltered)
    {
        var (topic, replicas) = (one.Topic, one.Topic.Partitions.Count == 0 ? 0 : one.Topic.Partitions[0].Replicas.Count);
        if (!isFiltered)
        {
            context.Line($"Topic: {topic.Name}\tTopicId: {new TopicId(topic.TopicId)}\tPartitionCount: {topic.Partitions.Count}\tReplicationFactor: {replicas}\t"
                + $"Configs: {string.Join(',', one.Configs.Select(static entry => $"{entry.Name}={entry.Value}"))}");
        }

        foreach (var partition in one.Partitions)
        {
            context.Line($"\tTopic: {topic.Name}\tPartition: {partition.Partition}\tLeader: {(partition.Leader < 0 ? "none" : Text(partition.Leader))}\tReplicas: {Join(partition.Replicas)}\tIsr: {Join(partition.Isr)}\t"
                + "Elr: N/A\tLastKnownElr: N/A");
        }
    }

    private async Task ChangeFactorAsync(KafkaAdmin admin, int factor, ParseResult arguments, CancellationToken cancellation)
    {
        BalanceArguments.Reject(arguments, "cannot be used with --alter --replication-factor", configs, assignment);
        if (factor is < 1 or > short.MaxValue)
        {
            throw CommandException.Usage($"--replication-factor must be between 1 and {short.MaxValue}.");
        }

        if (await NamesAsync(admin, arguments, cancellation) is [_, ..] names)
        {
            var request = new BalanceRequest(BalanceOperation.ReplicationFactor) { Topics = names, ReplicationFactor = factor };
            await new BalanceRun(context, admin, arguments.GetValue(dryRun), arguments.GetValue(yes), arguments.GetValue(json))
                .RunAsync(request, balancing, arguments, cancellation);
        }
    }

    private async Task AlterAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var total = arguments.GetValue(partitions)
            ?? throw CommandException.Usage("--alter needs --partitions or --replication-factor. Use actorbroker configs for settings.");
        if (arguments.GetValue(replicationFactor) is not null)
        {
            // Earlier releases accepted this combination, so it must neither fail nor start to move data.
            context.Warn("--replication-factor has no effect together with --partitions. Change it with a separate command.");
        }

        if (arguments.GetRequiredValue(configs).Length > 0)
        {
            throw CommandException.Usage("--alter does not accept --config. Use actorbroker configs to change settings.");
        }

        if (Assignments(arguments) is { } assigned && assigned.Count != total)
        {
            throw CommandException.Usage(
                $"--replica-assignment lists {assigned.Count} partition(s), but --partitions is {total}. List all partitions, "
                + "including existing partitions, which are not moved.");
        }

        var found = await MatchingAsync(admin, arguments, cancellation);
        if (found.Count == 0)
        {
            await NamesAsync(admin, arguments, cancellation);
        }

        foreach (var result in await admin.CreatePartitionsAsync([.. found.Select(topic => new NewPartitions(topic.Name, total) { ReplicaAssignments = Added(topic) })], cancellation: cancellation))
        {
            result.ThrowIfFailed();
            if (CommandInvocation.Confirms(arguments))
            {
                context.Line($"Topic {result.Item} now has {total} partitions.");
            }
        }

        if (context.IsJson)
        {
            context.Json(found.Select(one => new { Topic = one.Name, Partitions = total }));
        }

        IReadOnlyList<IReadOnlyList<int>>? Added(TopicDescription topic) => Assignments(arguments)?.OrderBy(one => one.Key).Skip(topic.Partitions.Count).Select(one => one.Value).ToArray();
    }

    private async Task DeleteAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var names = await NamesAsync(admin, arguments, cancellation);
        if (names.Length == 0)
        {
            return;
        }

        await context.ConfirmDeletionAsync(
            $"Delete {string.Join(", ", names)}, including all records?", arguments.GetValue(yes),
            () => new DeletionPreview(admin, cancellation).OfTopicsAsync(names), cancellation);
        var results = await admin.DeleteTopicsAsync(names, cancellation);
        foreach (var result in results.Where(static result => result.Error == ErrorCode.None))
        {
            ReportDeletion(result.Item, arguments);
        }

        foreach (var result in results)
        {
            result.ThrowIfFailed();
        }

        if (arguments.GetValue(json))
        {
            context.Json(new { Deleted = names });
        }
    }

    private async Task PurgeAsync(KafkaAdmin admin, DeletedTopicActions actions, ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var existing = (await MatchingAsync(admin, arguments, cancellation)).Select(static found => found.Name).ToArray();
        var literal = TopicName.Problem(name) is null ? name : null;
        var purged = await actions.PurgeAsync(existing, MatcherOf(arguments), literal, arguments.GetValue(yes));
        if (purged.Count == 0 && !arguments.GetValue(ifExists))
        {
            throw new CommandException($"there is no existing or deleted topic that matches '{name}'.");
        }

        if (arguments.GetValue(json))
        {
            context.Json(new { Deleted = purged });
        }
    }

    /// <summary>With <c>--delete --topic</c> in a script, the standard output stays empty, like that of kafka-topics.</summary>
    private void ReportDeletion(string name, ParseResult arguments)
    {
        var pattern = CommonOptions.Required(arguments, topic);
        if ((PositionalSubject.Find(arguments) is not null || CommandInvocation.Confirms(arguments)) && !arguments.GetValue(json))
        {
            context.Line($"Deleted topic {name}.");
        }
        else if (name != pattern && TopicName.Problem(pattern) is null && arguments.GetValue(topicId) is null)
        {
            context.Warn($"deleted topic {name}, because --topic is a regular expression in which '.' matches any character.");
        }
    }

    private async Task<string[]> NamesAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var names = (await MatchingAsync(admin, arguments, cancellation)).Select(found => found.Name).ToArray();
        return names.Length > 0 || arguments.GetValue(ifExists) ? names : throw new CommandException($"there is no topic that matches '{arguments.GetValue(topic)}'.");
    }

    private async Task<IReadOnlyList<TopicDescription>> MatchingAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var all = await InventoryReader.ListTopicsAsync(admin, includeInternal: !arguments.GetValue(excludeInternal), cancellation);
        if (arguments.GetValue(topicId) is { } id)
        {
            return [.. all.Where(one => new TopicId(one.TopicId).ToString() == id)];
        }

        // The default audit topic appears with the first change. Scripts that list or delete all their topics do not expect it.
        if ((arguments.GetValue(list) || arguments.GetValue(delete)) && arguments.GetValue(topic) != Inventory.DefaultAuditTopic)
        {
            all = [.. all.Where(static one => one is not { IsInternal: true, Name: Inventory.DefaultAuditTopic })];
        }

        var matches = MatcherOf(arguments);
        return [.. all.Where(one => matches(one.Name))];
    }

    private Func<string, bool> MatcherOf(ParseResult arguments)
    {
        if (arguments.GetValue(topic) is not { } pattern)
        {
            return static _ => true;
        }

        if (PositionalSubject.FindTopicName(arguments) is { } literal)
        {
            return name => name == literal;
        }

        var expression = new Regex($"^(?:{pattern})$", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
        return name => name == pattern || expression.IsMatch(name);
    }

    private Dictionary<int, IReadOnlyList<int>>? Assignments(ParseResult arguments)
    {
        if (arguments.GetValue(assignment) is not { } text)
        {
            return null;
        }

        var result = new Dictionary<int, IReadOnlyList<int>>();
        foreach (var replicas in text.Split(','))
        {
            result.Add(result.Count, [.. replicas.Split(':').Select(broker => Broker(broker, text))]);
        }

        return result;
    }

    private static int Broker(string broker, string assignment) => int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        ? id
        : throw CommandException.Usage($"--replica-assignment: expected broker ids as in 1:2,2:3, found \"{broker}\" in \"{assignment}\".");

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Join(IReadOnlyList<int> numbers)
    {
        var texts = new string[numbers.Count];
        for (var i = 0; i < texts.Length; i++)
        {
            texts[i] = Text(numbers[i]);
        }

        return string.Join(',', texts);
    }

    /// <param name="Configs">Those of the topic itself.</param>
    /// <param name="Partitions">Those that are shown.</param>
    private sealed record DescribedTopic(TopicDescription Topic, ConfigEntry[] Configs, PartitionDescription[] Partitions);
}
