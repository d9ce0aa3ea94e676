using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Server.Tests.Access;

/// <summary>ACLs as short text: <c>Allow Read Topic orders User:alice</c>, at the end perhaps a host. A name that ends in <c>…</c> is the beginning of one.</summary>
internal static class AclLines
{
    public static AclTable Table(params IEnumerable<string> lines) =>
        lines.Aggregate(ClusterImage.Empty, static (image, line) => image.Apply(new AclCreated(Guid.NewGuid(), Read(line)))).Acls;

    public static Acl Read(string line)
    {
        var words = line.Split(' ');
        var isPrefix = words[3].EndsWith('…');
        return new Acl(
            Enum.Parse<ResourceType>(words[2]), words[3].TrimEnd('…'), isPrefix ? AclPatternType.Prefixed : AclPatternType.Literal, words[4], words.Length > 5 ? words[5] : Acl.AnyHost,
            Enum.Parse<AclOperation>(words[1]), Enum.Parse<AclPermission>(words[0]));
    }
}
