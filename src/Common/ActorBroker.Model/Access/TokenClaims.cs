using System.Text.Json;

namespace ActorBroker.Model.Access;

/// <summary>Reads the claims of a JSON Web Token or of an OpenID Connect UserInfo response.</summary>
internal static class TokenClaims
{
    /// <summary>Returns a claim, or null if it is missing or null.</summary>
    /// <param name="name">The claim's name, which may contain dots, or else a path such as <c>realm_access.roles</c>.</param>
    public static JsonElement? Find(JsonElement claims, string name)
    {
        if (claims.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        if (claims.TryGetProperty(name, out var value))
        {
            return value.ValueKind == JsonValueKind.Null ? null : value;
        }

        for (var dot = name.IndexOf('.'); dot >= 0; dot = name.IndexOf('.', dot + 1))
        {
            if (claims.TryGetProperty(name[..dot], out var parent) && Find(parent, name[(dot + 1)..]) is { } nested)
            {
                return nested;
            }
        }

        return null;
    }

    /// <summary>Returns the groups in a claim, which is an array or a single name; null if the claim is missing.</summary>
    /// <exception cref="FormatException">The groups are invalid or incomplete. Ignoring them would bypass their deny ACLs.</exception>
    public static PrincipalGroups? FindGroups(JsonElement claims, string name) => Find(claims, name) switch
    {
        { ValueKind: JsonValueKind.Array } list => PrincipalGroups.Of([.. list.EnumerateArray().Select(item => NameOf(item, name))]),
        { } single => PrincipalGroups.Of([NameOf(single, name)]),
        null when IsOmitted(claims, name) => throw new FormatException(
            $"the provider omitted the claim {name}, which Entra ID does if the user is in too many groups. "
            + "Configure the provider to send only the groups that are assigned to the application"),
        null => null,
    };

    /// <summary>Detects a distributed claim (OpenID Connect Core, 5.6.2) and Entra ID's other overage indicator.</summary>
    private static bool IsOmitted(JsonElement claims, string name) =>
        Find(claims, $"_claim_names.{name}") is not null || (name == "groups" && Find(claims, "hasgroups") is not null);

    private static string NameOf(JsonElement group, string claim) => group.ValueKind is JsonValueKind.String or JsonValueKind.Number
        ? group.ToString()
        : throw new FormatException($"the claim {claim} is neither a name nor a list of names");
}
