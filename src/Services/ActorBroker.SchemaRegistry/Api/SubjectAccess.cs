using ActorBroker.Client;
using ActorBroker.SchemaRegistry.State;
using SchemaValidation = ActorBroker.Model.Configs.SchemaValidation;
using SubjectSource = ActorBroker.Model.Configs.SubjectSource;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Maps subjects to Kafka's ACLs. A null caller has every permission.</summary>
internal readonly struct SubjectAccess(Caller? caller, IServiceNode node)
{
    private const int MaxTopicLength = 249;

    public bool CanRead(StoredVersion version) => CanRead(version.Name);

    public bool CanRead(SubjectName subject) =>
        caller?.Allows(AclOperation.Describe, AclResourceType.Topic, TopicOf(subject, AclOperation.Describe)) != false;

    /// <summary>Requires a permission on a subject's topic, or on the cluster for a whole context.</summary>
    public void Demand(AclOperation operation, SubjectName scope) =>
        caller?.Demand(operation, scope.Name == "" ? AclResourceType.Cluster : AclResourceType.Topic, TopicOf(scope, operation));

    /// <summary>Moves a subject of a topic that comes from another cluster to the context and the name that it has here.</summary>
    public SubjectName Locate(SubjectName subject)
    {
        var (name, dash) = (subject.Name, subject.Name.LastIndexOf('-'));
        var topic = dash <= 0 ? null : name.AsSpan(dash) is "-key" or "-value" ? name[..dash] : TopicsBefore(name).FirstOrDefault();
        if (topic is null || SubjectSource.Of(node.TopicOverridesOf(topic)) is not { } source)
        {
            return subject;
        }

        var renamed = subject with { Name = source.Topic + name[topic.Length..] };
        return source.Context == "" || SubjectSource.IsWithin(subject.Context, source.Context) ? renamed
            : subject.IsQualified ? subject
            : new(source.Context, renamed.Name);
    }

    /// <summary>Follows a subject's alias, and requires the permission on both names.</summary>
    public SubjectName Resolve(RegistryState state, SubjectName subject, AclOperation operation)
    {
        var target = state.Unalias(subject);
        Demand(operation, subject);
        if (target != subject)
        {
            Demand(operation, target);
        }

        return target;
    }

    /// <summary>Returns whether the caller can read a schema that depends on the version, and so needs it to decode records.</summary>
    public bool CanReadReferrer(RegistryState state, StoredVersion version)
    {
        HashSet<StoredVersion> seen = new(ReferenceEqualityComparer.Instance);
        for (List<StoredVersion> level = [version]; level.Count > 0; level = [.. state.ReferrersOf(level).Where(seen.Add)])
        {
            if (level.Exists(CanRead))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the first readable version, preferably a live one; null if there is none.</summary>
    public StoredVersion? Choose(IEnumerable<StoredVersion> versions)
    {
        StoredVersion? deleted = null;
        foreach (var version in versions)
        {
            if ((!version.Deleted || deleted is null) && CanRead(version))
            {
                if (!version.Deleted)
                {
                    return version;
                }

                deleted = version;
            }
        }

        return deleted;
    }

    /// <summary>Like <see cref="Choose"/>, but denies the request if all of the versions are hidden.</summary>
    public StoredVersion? ChooseOrDeny(IEnumerable<StoredVersion> versions)
    {
        var chosen = Choose(versions);
        if (chosen is null && versions.FirstOrDefault() is { } hidden)
        {
            try
            {
                Demand(AclOperation.Describe, hidden.Name);
            }
            catch (ServiceException denied) when (denied.Status == 403)
            {
                // The audit log names the topic; the response must not.
                throw new ServiceException(
                    403, denied.Error, $"{caller!.Principal} is not authorized to describe any topic of this schema.");
            }
        }

        return chosen;
    }

    /// <summary>Rejects a caller that cannot describe anything: the cluster, a subject or a topic.</summary>
    public async ValueTask DemandAnyAsync(RegistryState state, CancellationToken cancellation)
    {
        if (caller?.Allows(AclOperation.Describe, AclResourceType.Cluster) == false && !state.BySubject.Any(CanRead)
            && !caller.Allows(AclOperation.DescribeConfigs, AclResourceType.Cluster)
            && await caller.Admin.ListTopicsAsync(cancellation: cancellation).ConfigureAwait(false) is [])
        {
            caller.Demand(AclOperation.Describe, AclResourceType.Cluster);
        }
    }

    /// <summary>Returns the topic whose ACLs decide a permission on a subject.</summary>
    private string TopicOf(SubjectName subject, AclOperation operation)
    {
        var name = LocalNameOf(subject);
        var dash = name.LastIndexOf('-');
        if (dash <= 0 || name.AsSpan(dash) is "-key" or "-value")
        {
            return dash > 0 ? name[..dash] : name;
        }

        var candidates = TopicsBefore(name).ToList();
        if (candidates is [var owner, ..] && NamesSubjectsByRecord(owner))
        {
            // An ACL on the subject's own name keeps its effect, but never overrides a denial on the topic.
            return AclOn(owner, operation) != false && AclOn(name, operation) is not null ? name : owner;
        }

        // A record's name can contain a dash, so the subject may also belong to a shorter topic.
        foreach (var topic in candidates)
        {
            if (NamesSubjectsByRecord(topic) && AclOn(topic, operation) == false)
            {
                return topic;
            }
        }

        // Serializers can use TopicRecordNameStrategy without the topic's setting. A qualified record name suggests that they do.
        return name.AsSpan(dash).Contains('.') && AclOn(name[..dash], operation) == false ? name[..dash] : name;
    }

    /// <summary>Adds a link's prefix to an imported subject, so that the ACLs of the mirror apply instead of a namesake's.</summary>
    private string LocalNameOf(SubjectName subject)
    {
        if (!subject.Context.StartsWith(SubjectSource.MirrorContextPrefix, StringComparison.Ordinal))
        {
            return subject.Name;
        }

        // A restore or a reversal separates a context from the link that named its topics. Their setting still identifies them.
        foreach (var schemas in node.SchemaCopies)
        {
            var prefixed = schemas.Name[..^node.Options.Registry.Topic.Length] + subject.Name;
            var isOwnContext = schemas.SchemaContext is { } context && SubjectSource.IsWithin(subject.Context, context);
            foreach (var topic in TopicsBefore(prefixed))
            {
                if (node.FindMirror(topic) is { } mirror && ((isOwnContext && mirror.LinkId == schemas.LinkId)
                    || (SubjectSource.Of(node.TopicOverridesOf(topic)) is { Context: not "" } source
                        && SubjectSource.IsWithin(subject.Context, source.Context))))
                {
                    return prefixed;
                }
            }
        }

        return subject.Name;
    }

    private bool? AclOn(string topic, AclOperation operation) => caller!.FindAcl(operation, AclResourceType.Topic, topic);

    /// <summary>Returns the topics that precede a dash in the subject, longest first.</summary>
    private IEnumerable<string> TopicsBefore(string subject)
    {
        for (var end = Math.Min(subject.Length, MaxTopicLength + 1); (end = subject.AsSpan(0, end).LastIndexOf('-')) > 0;)
        {
            if (node.Gateway?.FindStatePartition(subject[..end]) is not null)
            {
                yield return subject[..end];
            }
        }
    }

    private bool NamesSubjectsByRecord(string topic) => node.TopicOverridesOf(topic).Any(static setting =>
        setting.Key is SchemaValidation.KeyStrategySetting or SchemaValidation.ValueStrategySetting
        && setting.Value?.Trim() == SchemaValidation.TopicRecordNameStrategy);
}
