using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Security;

/// <summary>The options with which <c>users add</c> grants a producer's or a consumer's permissions.</summary>
internal sealed class UserGrantOptions
{
    private readonly Option<string[]> produces = CommonOptions.Texts(
        "--produce-to", "topic", "With --add: allow the user to produce to a topic. A name that ends with * is a prefix.");
    private readonly Option<string[]> consumes = CommonOptions.Texts(
        "--consume-from", "topic", "With --add and --group: allow the user to consume from a topic.");
    private readonly Option<string[]> groups = CommonOptions.Texts("--group", "group", "With --consume-from: the user's group; * for any.");
    private readonly Option<string[]> transactionalIds = CommonOptions.Texts(
        "--transactional-id", "id", "With --produce-to: the user's transactional id.");

    public Option[] All => [produces, consumes, groups, transactionalIds];

    /// <exception cref="ArgumentException">The options do not fit together.</exception>
    public AclBinding[] Read(ParseResult arguments, string user) => AclRoles.Grant(
        $"User:{user}", arguments.GetRequiredValue(produces), arguments.GetRequiredValue(consumes), arguments.GetRequiredValue(groups),
        arguments.GetRequiredValue(transactionalIds));
}
