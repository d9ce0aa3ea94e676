using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Security;

/// <summary>The options of kafka-acls that say which rights are meant, and what they come to.</summary>
internal sealed class AclArguments
{
    private static readonly AclOperation[] Operations = [.. Enum.GetValues<AclOperation>().Where(static operation => operation >= AclOperation.All)];

    private readonly Option<string[]> topics = CommonOptions.Texts("--topic", "topic", "The topic; * for all.");
    private readonly Option<string[]> groups = CommonOptions.Texts("--group", "group", "The group; * for all.");
    private readonly Option<string[]> transactionalIds = CommonOptions.Texts("--transactional-id", "id", "The transactional id; * for all.");
    private readonly Option<string[]> tokens = CommonOptions.Texts("--delegation-token", "id", "The id of a delegation token; * for all.");
    private readonly Option<string[]> users = CommonOptions.Texts(
        "--user-principal", "User:name", "The user resource, which controls access to that user's delegation tokens.");
    private readonly Option<bool> cluster = CommonOptions.Flag("--cluster", "The cluster resource.");
    private readonly Option<string?> pattern = CommonOptions.Text(
        "--resource-pattern-type",
        "type",
        "How resource names are matched: literal (the default) or prefixed. --list and --remove also accept any (both types) and "
        + "match (every ACL that applies to the named resource).");

    private readonly Option<string[]> allowed = CommonOptions.Texts(
        "--allow-principal", "User:name", "The principal to allow; User:* for all users.");
    private readonly Option<string[]> denied = CommonOptions.Texts(
        "--deny-principal", "User:name", "The principal to deny. Deny ACLs take precedence over allow ACLs.");
    private readonly Option<string[]> allowedHosts = CommonOptions.Texts(
        "--allow-host", "address", "The host to allow access from. Default: all hosts.");
    private readonly Option<string[]> deniedHosts = CommonOptions.Texts(
        "--deny-host", "address", "The host to deny access from. Default: all hosts.");
    private readonly Option<string[]> operations = CommonOptions.Texts(
        "--operation", "name", $"The operation: {string.Join(", ", Operations)}. Default: All.");
    private readonly Option<bool> producer = CommonOptions.Flag(
        "--producer", "The permissions that a producer needs on --topic and, if given, --transactional-id.");
    private readonly Option<bool> consumer = CommonOptions.Flag(
        "--consumer", "The permissions that a consumer needs on --topic and --group.");
    private readonly Option<bool> idempotent = CommonOptions.Flag(
        "--idempotent", "With --producer: include IdempotentWrite, which brokers before Apache Kafka 2.8 require.");

    public void AddTo(Command command)
    {
        Option[] all = [topics, groups, transactionalIds, tokens, users, cluster, pattern, allowed, denied, allowedHosts, deniedHosts, operations, producer, consumer, idempotent];
        foreach (var option in all)
        {
            command.Add(option);
        }
    }

    /// <summary>The ACLs that the options describe, for <c>--add</c>.</summary>
    public IReadOnlyList<AclBinding> Bindings(ParseResult arguments)
    {
        if (Pattern(arguments) is not (AclPatternType.Literal or AclPatternType.Prefixed))
        {
            throw CommandException.Usage("--resource-pattern-type: --add accepts only literal or prefixed.");
        }

        var bindings = Rights(arguments).SelectMany(right => Parties(arguments).Select(party => new AclBinding(right.Resource, party.Principal, right.Operation, party.Host, party.Permission))).Distinct().ToArray();
        return bindings.Length > 0 ? bindings : throw CommandException.Usage("--allow-principal or --deny-principal is required.");
    }

    /// <summary>What <c>--remove</c> removes: the ACLs that the options describe; without a principal all on the resources.</summary>
    public IReadOnlyList<AclFilter> Removals(ParseResult arguments)
    {
        if (Parties(arguments).Any())
        {
            var type = Pattern(arguments);
            return [.. Rights(arguments).SelectMany(right => Parties(arguments).Select(party => new AclFilter
            {
                ResourceType = right.Resource.Type, ResourceName = right.Resource.Name, Pattern = right.Resource.Type == AclResourceType.Cluster ? AclPatternType.Literal : type,
                Principal = party.Principal, Host = party.Host, Operation = right.Operation, Permission = party.Permission,
            })).Distinct()];
        }

        return HasRole(arguments) || arguments.GetRequiredValue(operations).Length > 0
            ? throw CommandException.Usage("--producer, --consumer and --operation need --allow-principal or --deny-principal.")
            : Resources(arguments) is { Count: > 0 } resources ? [.. resources.Select(FilterOf)] : throw NoResource();
    }

    /// <summary>What <c>--list</c> shows: what is about the resources, or all.</summary>
    public IReadOnlyList<AclFilter> Listed(ParseResult arguments) => Resources(arguments) is { Count: > 0 } resources ? [.. resources.Select(FilterOf)] : [new AclFilter()];

    /// <summary>The one right that <c>--why</c> asks for.</summary>
    public (AclOperation Operation, AclResource Resource) Asked(ParseResult arguments)
    {
        var resources = Resources(arguments);
        var asked = Parse(arguments.GetRequiredValue(operations));
        return resources.Count == 1 && asked is [> AclOperation.All and var operation]
            ? (operation, resources[0])
            : throw CommandException.Usage("--why needs one resource, such as --topic, and one --operation other than All.");
    }

    /// <summary>A principal as Kafka writes it.</summary>
    public static string Principal(string text) =>
        text.IndexOf(':', StringComparison.Ordinal) > 0
            ? text
            : throw CommandException.Usage($"expected a principal such as User:alice, found \"{text}\".");

    private bool HasRole(ParseResult arguments) => arguments.GetValue(producer) || arguments.GetValue(consumer);

    /// <summary>Which operations on which resources.</summary>
    private List<(AclResource Resource, AclOperation Operation)> Rights(ParseResult arguments)
    {
        var resources = Resources(arguments);
        if (resources.Count == 0)
        {
            throw NoResource();
        }

        var given = arguments.GetRequiredValue(operations);
        if (!HasRole(arguments))
        {
            return [.. from resource in resources from operation in given.Length > 0 ? Parse(given) : [AclOperation.All] select (resource, operation)];
        }

        if (given.Length > 0)
        {
            throw CommandException.Usage("--operation cannot be used with --producer or --consumer, which imply the operations.");
        }

        var rights = new List<(AclResource, AclOperation)>();
        if (arguments.GetValue(producer))
        {
            Require(AclResourceType.Topic, "--producer needs --topic.");
            rights.AddRange(AclRoles.OfProducer(resources));
            rights.AddRange(arguments.GetValue(idempotent) ? [(AclResource.Cluster, AclOperation.IdempotentWrite)] : []);
        }

        if (arguments.GetValue(consumer))
        {
            Require(AclResourceType.Topic, "--consumer needs --topic.");
            Require(AclResourceType.Group, "--consumer needs --group.");
            rights.AddRange(AclRoles.OfConsumer(resources));
        }

        return [.. rights.Distinct()];

        void Require(AclResourceType type, string error)
        {
            if (!resources.Exists(resource => resource.Type == type))
            {
                throw CommandException.Usage(error);
            }
        }
    }

    /// <summary>Who, from where, and whether it is allowed or denied.</summary>
    private IEnumerable<(string Principal, string Host, AclPermission Permission)> Parties(ParseResult arguments)
    {
        return Of(allowed, allowedHosts, AclPermission.Allow).Concat(Of(denied, deniedHosts, AclPermission.Deny));

        IEnumerable<(string, string, AclPermission)> Of(Option<string[]> principals, Option<string[]> hosts, AclPermission permission)
        {
            var (who, addresses) = (arguments.GetRequiredValue(principals), arguments.GetRequiredValue(hosts));
            string[] from = addresses.Length > 0 ? addresses : ["*"];
            return who.Length == 0 && addresses.Length > 0
                ? throw CommandException.Usage($"{hosts.Name} needs {principals.Name}.")
                : who.SelectMany(principal => from.Select(host => (Principal(principal), host, permission)));
        }
    }

    private List<AclResource> Resources(ParseResult arguments)
    {
        var type = Pattern(arguments);
        return
        [
            .. Of(topics, AclResourceType.Topic), .. Of(groups, AclResourceType.Group), .. Of(transactionalIds, AclResourceType.TransactionalId), .. Of(tokens, AclResourceType.DelegationToken),
            .. Of(users, AclResourceType.User), .. arguments.GetValue(cluster) ? [AclResource.Cluster] : Array.Empty<AclResource>(),
        ];

        IEnumerable<AclResource> Of(Option<string[]> names, AclResourceType resource) => arguments.GetRequiredValue(names).Select(name => new AclResource(resource, name.Trim(), type));
    }

    private AclPatternType Pattern(ParseResult arguments) =>
        arguments.GetValue(pattern) is not { } text ? AclPatternType.Literal
        : Enum.TryParse<AclPatternType>(text, ignoreCase: true, out var type) && type >= AclPatternType.Any && Enum.IsDefined(type) ? type
        : throw CommandException.Usage($"--resource-pattern-type: expected literal, prefixed, any or match, found \"{text}\".");

    private static AclOperation[] Parse(string[] names) =>
        [.. names.Select(static name => Array.Find(Operations, known => known.ToString().Equals(name, StringComparison.OrdinalIgnoreCase)) is > AclOperation.Unknown and var operation ? operation
            : throw CommandException.Usage($"--operation: expected one of {string.Join(", ", Operations)}, found \"{name}\"."))];

    private static AclFilter FilterOf(AclResource resource) => new() { ResourceType = resource.Type, ResourceName = resource.Name, Pattern = resource.Pattern };

    private static CommandException NoResource() => CommandException.Usage(
        "a resource is required: --topic, --group, --cluster, --transactional-id, --delegation-token or --user-principal.");
}
