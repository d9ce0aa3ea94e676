using System.Buffers.Text;
using System.Security.Cryptography;
using System.Xml.Linq;
using ActorBroker.Client;
using ActorBroker.Model.Security;
using ActorBroker.Queues;
using ActorBroker.Queues.Topology;
using static ActorBroker.Azure.Administration.Atom.AtomXml;

namespace ActorBroker.Azure.Administration.Atom;

/// <summary>Converts between an entity's keys and its AuthorizationRules, for one user.</summary>
internal sealed class KeyXml(Caller caller, int servicesVersion, KeyRing encryption)
{
    public const string ElementName = "AuthorizationRules";

    private const int MaxNameLength = 256;

    /// <summary>Returns the keys after a creation or an update. Those that the user cannot see stay.</summary>
    /// <exception cref="QueueException">A rule is invalid, or the user may not change the keys.</exception>
    public IReadOnlyList<BusKey>? Read(XElement? rules, BusEntity? current, long nowMs)
    {
        var keys = rules?.Children().Select(rule => ReadKey(rule, current, nowMs)).ToList() ?? [];
        if (current is not null && !MaySee(current))
        {
            return keys is [] ? current.Keys : throw new QueueException(
                QueueError.AccessRefused, $"Changing the keys of the {current.Description} needs Read, Write, Alter and Delete on it.");
        }

        return keys is [] ? null
            : servicesVersion < 1 ? throw Invalid("they need services.version 1. Raise it, or define a key in azure.keys")
            : keys.Count > BusKey.MaxCount ? throw Invalid($"an entity can have at most {BusKey.MaxCount}")
            : keys.DistinctBy(static one => one.Key.Name.ToUpperInvariant()).Count() < keys.Count ? throw Invalid("a KeyName is repeated")
            : keys;
    }

    public XElement Write(BusEntity entity) => new(
        Bus + ElementName, entity.Keys is { } keys && MaySee(entity) ? keys.Select(Decrypt).OfType<BusKey>().Select(WriteKey) : "");

    private static QueueException Invalid(string reason) => QueueException.Invalid($"Invalid {ElementName}: {reason}.");

    private static XElement WriteKey(BusKey stored) => new(
        Bus + "AuthorizationRule",
        new XAttribute(Instance + "type", "SharedAccessAuthorizationRule"),
        new XElement(Bus + "ClaimType", "SharedAccessKey"),
        new XElement(Bus + "ClaimValue", "None"),
        new XElement(
            Bus + "Rights",
            from right in (KeyRights[])[KeyRights.Manage, KeyRights.Send, KeyRights.Listen]
            where stored.Key.Rights.HasFlag(right)
            select new XElement(Bus + "AccessRights", right)),
        new XElement(Bus + "CreatedTime", TimeOf(stored.CreatedMs)),
        new XElement(Bus + "ModifiedTime", TimeOf(stored.UpdatedMs)),
        new XElement(Bus + "KeyName", stored.Key.Name),
        new XElement(Bus + "PrimaryKey", stored.Key.Primary.Value),
        new XElement(Bus + "SecondaryKey", stored.Key.Secondary?.Value));

    private static Secret ReadValue(XElement rule, string name, Secret? current) => rule.Child(name)?.Value.Trim() switch
    {
        null or "" => current ?? new(Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))),
        { Length: BusKey.ValueLength } text when Base64.IsValid(text) => new(text),
        _ => throw Invalid($"a {name} must be 256 bits in Base64, which is {BusKey.ValueLength} characters"),
    };

    /// <summary>Returns null if the encryption key is declared lost. Otherwise an update would drop a rule that can be recovered.</summary>
    private BusKey? Decrypt(BusKey stored) =>
        KeyRing.KeyIdOf(stored.Key.Primary.Value) is { } id && encryption.IsLost(id) ? null : stored.MapSecrets(encryption.Decrypt);

    private BusKey ReadKey(XElement rule, BusEntity? entity, long nowMs)
    {
        var name = rule.Child("KeyName")?.Value is { Length: <= MaxNameLength } text && SharedAccessKey.IsName(text)
            ? text
            : throw Invalid($"a KeyName must have 1 to {MaxNameLength} letters, digits, periods, hyphens and underscores");
        var rights = SharedAccessKey.ParseRights(rule.Child("Rights")?.Children().Select(static right => right.Value) ?? [])
            ?? throw Invalid($"the Rights of '{name}' must be one or more of Send, Listen and Manage");
        var stored = entity?.Keys?.FirstOrDefault(one => one.Key.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        var before = stored is null ? null : Decrypt(stored);
        var key = new SharedAccessKey(
            name, ReadValue(rule, "PrimaryKey", before?.Key.Primary), ReadValue(rule, "SecondaryKey", before?.Key.Secondary), rights);
        return key == before?.Key
            ? stored!
            : new BusKey(key, new(caller.Principal, caller.Groups.Text, caller.Address.ToString()), before?.CreatedMs ?? nowMs, nowMs)
                .MapSecrets(encryption.Encrypt);
    }

    /// <summary>A key acts as its owner, so seeing it must give a user no further permission on the entity.</summary>
    private bool MaySee(BusEntity entity) => entity.Keys?.All(key => key.Owner.Principal == caller.Principal) != false
        || Array.TrueForAll(
            [AclOperation.Read, AclOperation.Write, AclOperation.Alter, AclOperation.Delete],
            operation => new QueuePermissions(caller).AllowsQueue(operation, BusEntity.NameOf(entity.Path)));
}
