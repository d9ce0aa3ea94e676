using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>What came of the changes of one resource's settings.</summary>
internal readonly record struct ConfigAnswer(ConfigResource Resource, ErrorCode Error, string? Message);

/// <summary>
/// Changes settings. Most are for the controller to decide. The levels of loggers are this node's alone, and only it can say whether its listeners can use a key store: clients send both to the node that they are for.
/// </summary>
internal sealed class ConfigEditor(Broker broker)
{
    private LiveOptions Live => broker.Live;

    /// <param name="isNode">Whether one of the node's own services makes the changes.</param>
    public async Task<IReadOnlyList<ConfigAnswer>> ApplyAsync(
        IEnumerable<ResourceEdits> resources, bool validateOnly, bool isNode = false, bool mayAssignCreators = false)
    {
        var answers = new List<ConfigAnswer>();
        var forController = ImmutableArray.CreateBuilder<ResourceEdits>();
        var hasStores = false;
        var keys = broker.Options.Encryption.Keys.In(broker.Cluster.Image);
        foreach (var edits in resources)
        {
            if (edits.Resource.Type == ConfigResourceType.BrokerLogger)
            {
                var (error, message) = AlterLoggers(edits, validateOnly);
                answers.Add(new ConfigAnswer(edits.Resource, error, message));
            }
            else if (CordonedDirectories.ProblemOf(broker, edits) is { } ofDirectories)
            {
                answers.Add(new ConfigAnswer(edits.Resource, ErrorCode.InvalidRequest, ofDirectories));
            }
            else if (FindEncryptionProblem(edits, keys) is { } ofKeys)
            {
                answers.Add(new ConfigAnswer(edits.Resource, ErrorCode.InvalidRequest, ofKeys));
            }
            else if (!ConcernsListeners(edits))
            {
                forController.Add(Encrypt(edits, keys));
            }
            else if (Check(edits, out var checkedEdits) is { } problem)
            {
                answers.Add(new ConfigAnswer(edits.Resource, ErrorCode.InvalidRequest, problem));
            }
            else
            {
                forController.Add(Encrypt(checkedEdits, keys));
                hasStores = true;
            }
        }

        if (forController.Count > 0)
        {
            var command = new AlterConfigs(forController.ToImmutable(), validateOnly)
            {
                RespectsOwners = !isNode,
                MayAssignCreators = mayAssignCreators,
            };
            answers.AddRange(await AskController(command).ConfigureAwait(false));
        }

        var stored = answers.Where(answer => !validateOnly && answer.Error == ErrorCode.None)
            .Select(static one => one.Resource).ToHashSet();
        foreach (var edits in forController.Where(edits => stored.Contains(edits.Resource)))
        {
            foreach (var edit in edits.Edits.Where(static edit => edit.Operation != ConfigOperation.Delete))
            {
                broker.WarnIfInert(edits.Resource, edit.Name, edit.Value);
            }
        }

        if (hasStores && !validateOnly)
        {
            // Who names the same file again has changed it.
            broker.Stores?.Reload();
        }

        return answers;
    }

    private static bool IsSecret(ResourceEdits edits, ConfigEdit edit) =>
        edits.Resource.Type == ConfigResourceType.Broker && edit.Value is not null && BrokerConfigs.IsSecret(edit.Name);

    private static string? FindEncryptionProblem(ResourceEdits edits, KeyRing keys) => (
        from edit in edits.Edits
        where IsSecret(edits, edit)
        select KeyRing.KeyIdOf(edit.Value) is not null ? $"The value of {edit.Name} is already encrypted. Enter the secret itself."
            : keys.ActiveId is { } id && !keys.Has(id) ? $"Failed to encrypt {edit.Name}: {keys.DescribeMissing(id)}."
            : null).FirstOrDefault(static problem => problem is not null);

    private static ResourceEdits Encrypt(ResourceEdits edits, KeyRing keys) => edits with
    {
        Edits = [.. edits.Edits.Select(edit => IsSecret(edits, edit) ? edit with { Value = keys.Encrypt(edit.Value!, edit.Name) } : edit)],
    };

    private async Task<IEnumerable<ConfigAnswer>> AskController(AlterConfigs command)
    {
        var answer = await broker.AskController<AlterConfigsReply>(command).ConfigureAwait(false);
        return answer.Reply is { } reply
            ? reply.Resources.Select(static result => new ConfigAnswer(result.Resource, result.Verdict.ToErrorCode(), result.Verdict.Message))
            : command.Resources.Select(static edits => edits.Resource).Distinct().Select(resource => new ConfigAnswer(resource, answer.Error, answer.Message));
    }

    private (ErrorCode Error, string? Message) AlterLoggers(ResourceEdits edits, bool validateOnly) =>
        edits.Resource.Name != broker.NodeId.ToString() ? (ErrorCode.InvalidRequest, $"Unexpected broker id, expected {broker.NodeId}, but received {edits.Resource.Name}")
        : edits.Replace ? (ErrorCode.InvalidRequest, "AlterConfigs is deprecated and does not support the resource type BROKER_LOGGER")
        : broker.LogLevels is { } levels ? LoggerConfigs.Alter(levels, edits.Edits, validateOnly)
        : (ErrorCode.InvalidRequest, "The log levels of this node are controlled by the host application and cannot be changed.");

    /// <summary>Whether stores or rules of encrypted listeners change.</summary>
    private bool ConcernsListeners(ResourceEdits edits) => edits.Resource.Type == ConfigResourceType.Broker && edits.Resource != ConfigResource.AllBrokers
        && (edits.Edits.Any(static edit => ListenerConfigs.ListenerOf(edit.Name) is not null) || (edits.Replace && OwnSettings.Keys.Any(static name => ListenerConfigs.ListenerOf(name) is not null)));

    private ImmutableSortedDictionary<string, string> OwnSettings => broker.Cluster.Image.ConfigOf(ConfigResource.Broker(broker.NodeId));

    /// <summary>What keeps this node's listeners from going on with changed settings; null when nothing does.</summary>
    /// <param name="result">The edits, in which lists are whole: what they are added to only this node knows.</param>
    private string? Check(ResourceEdits edits, out ResourceEdits result)
    {
        result = edits;
        if (edits.Resource.Name != broker.NodeId.ToString())
        {
            // What is taken back needs no look at files.
            return edits.Edits.Any(static edit => ListenerConfigs.ListenerOf(edit.Name) is not null && edit.Operation != ConfigOperation.Delete)
                ? $"Unexpected broker id, expected {broker.NodeId} or empty string, but received {edits.Resource.Name}" : null;
        }

        var after = (edits.Replace ? ImmutableSortedDictionary<string, string>.Empty : OwnSettings).ToBuilder();
        var whole = edits.Edits.ToBuilder();
        for (var i = 0; i < whole.Count; i++)
        {
            var edit = whole[i];
            if (edit.Operation != ConfigOperation.Delete && ListenerConfigs.ListenerOf(edit.Name) is { } listener)
            {
                if (!Live.Started.Listeners.Any(one => one.Name == listener && one.Tls is not null)
                    && !ListenerConfigs.IsPlainClientListener(Live.Started, listener))
                {
                    return $"This broker has no TLS listener named {listener}: [{edit.Name}]";
                }

                whole[i] = edit = BrokerConfigs.IsList(edit.Name) ? edit with { Operation = ConfigOperation.Set, Value = edit.Apply(ListenerConfigs.ValueOf(Live.Current, edit.Name)) } : edit;
            }

            if (edit.Apply(after.GetValueOrDefault(edit.Name)) is { } value)
            {
                after[edit.Name] = value;
            }
            else
            {
                after.Remove(edit.Name);
            }
        }

        result = edits with { Edits = whole.ToImmutable() };
        return ProblemOf(Live.With(broker.Cluster.Image.ConfigOf(ConfigResource.AllBrokers), after.ToImmutable()), edits.Edits.Select(static edit => ListenerConfigs.ListenerOf(edit.Name)).OfType<string>().ToHashSet());
    }

    /// <param name="named">Listeners whose files may have changed under the same names.</param>
    private string? ProblemOf(BrokerOptions next, IReadOnlySet<string> named)
    {
        if (named.Any(name => ListenerConfigs.IsPlainClientListener(next, name))
            && ListenerTls.ProblemOfServices(ListenerConfigs.ServiceTlsOf(next)!) is { } ofServices)
        {
            return $"The HTTPS, AMQP and MQTT ports cannot use these settings: {ofServices}";
        }

        var now = Live.Current.Listeners;
        foreach (var (before, after) in now.Zip(next.Listeners))
        {
            if (after.Tls is { } tls && (tls != before.Tls || named.Contains(after.Name)) && broker.Stores?.ProblemOf(after.Name, tls) is { } problem)
            {
                return $"Validation of dynamic config update of the listener {after.Name} failed: {problem}";
            }
        }

        return null;
    }
}
