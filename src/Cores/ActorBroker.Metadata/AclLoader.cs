namespace ActorBroker.Metadata;

/// <summary>Collects the ACLs of a snapshot. Equal names share one string, because most principals and hosts are in many ACLs.</summary>
internal sealed class AclLoader
{
    private readonly Dictionary<Guid, Acl> acls = [];
    private readonly HashSet<string> names = [];

    /// <summary>Applies an event if it is about ACLs, and returns whether it is.</summary>
    public bool TryApply(MetadataEvent change)
    {
        switch (change)
        {
            case AclCreated(var id, var acl):
                acls[id] = acl with { ResourceName = Share(acl.ResourceName), Principal = Share(acl.Principal), Host = Share(acl.Host) };
                return true;
            case AclDeleted(var id):
                acls.Remove(id);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Returns the table. The loader must not be used afterwards.</summary>
    public AclTable ToTable() => acls.Count == 0 ? AclTable.Empty : AclTable.Load(acls);

    private string Share(string name)
    {
        if (names.TryGetValue(name, out var known))
        {
            return known;
        }

        names.Add(name);
        return name;
    }
}
