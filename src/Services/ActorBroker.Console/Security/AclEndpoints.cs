using ActorBroker.Client;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Security;

/// <summary>Whether somebody may do something.</summary>
/// <param name="Rule">The one that decided; null when none did.</param>
/// <param name="Command">What would allow it; null when it is allowed.</param>
public sealed record Why(bool Allowed, string Sentence, AclRow? Rule, string? Command);

/// <summary>The permissions of an application. A name that ends with <c>*</c> is a prefix.</summary>
internal sealed record GrantBody(
    string Principal, IReadOnlyList<string>? ProduceTo = null, IReadOnlyList<string>? ConsumeFrom = null,
    IReadOnlyList<string>? Groups = null,
    IReadOnlyList<string>? TransactionalIds = null);

/// <summary>Who may do what.</summary>
internal static class AclEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.List("/acls", "Lists ACLs.", static () => SecurityJson.Default.IReadOnlyListAclRow, ListAsync, new(
            static row => string.Join(
                ' ', row.Permission, row.Principal, row.Host, row.Operation, row.ResourceType, row.PatternType, row.ResourceName),
            new()
            {
                ["permission"] = static row => row.Permission,
                ["principal"] = static row => row.Principal,
                ["operation"] = static row => row.Operation,
                ["resource"] = static row => $"{row.ResourceType} {row.ResourceName}",
                ["host"] = static row => row.Host,
            }));
        routes.Change("POST", "/acls", "Creates an ACL if it does not already exist.", static () => SecurityJson.Default.AclRow,
            static () => SecurityJson.Default.AclRow, AddAsync);
        routes.Change("POST", "/acls/grant", "Creates all ACLs that a producer or a consumer needs. A name that ends with * is a prefix.",
            static () => SecurityJson.Default.GrantBody, static () => SecurityJson.Default.IReadOnlyListAclRow, GrantAsync);
        routes.Change("DELETE", "/acls", "Deletes an ACL.", static () => SecurityJson.Default.AclRow, static () => SecurityJson.Default.AclRow, RemoveAsync);
        routes.Get("/acls/why?principal&host&operation&resourceType&resourceName",
            "Checks whether a principal is authorized for an operation, and returns the deciding ACL.",
            static () => SecurityJson.Default.Why, ExplainAsync);
    }

    private static async Task<IReadOnlyList<AclRow>> ListAsync(ConsoleRequest request) =>
        [.. (await request.User.Admin.Acls.DescribeAsync(new AclFilter(), request.Cancellation).ConfigureAwait(false)).Select(Of)
            .OrderBy(static acl => acl.ResourceType, StringComparer.Ordinal).ThenBy(static acl => acl.ResourceName, StringComparer.Ordinal).ThenBy(static acl => acl.Principal, StringComparer.Ordinal)];

    private static async Task<AclRow> AddAsync(ConsoleRequest request, AclRow row)
    {
        foreach (var result in await request.User.Admin.Acls.CreateAsync([Parse(row)], request.Cancellation).ConfigureAwait(false))
        {
            result.ThrowIfFailed();
        }

        return row;
    }

    private static async Task<IReadOnlyList<AclRow>> GrantAsync(ConsoleRequest request, GrantBody grant)
    {
        var acls = Parse(grant);
        foreach (var result in await request.User.Admin.Acls.CreateAsync(acls, request.Cancellation).ConfigureAwait(false))
        {
            result.ThrowIfFailed();
        }

        return Array.ConvertAll(acls, Of);
    }

    private static async Task<AclRow> RemoveAsync(ConsoleRequest request, AclRow row)
    {
        foreach (var result in await request.User.Admin.Acls.DeleteAsync([AclFilter.Of(Parse(row))], request.Cancellation).ConfigureAwait(false))
        {
            result.ThrowIfFailed();
            if (result.Item.Count == 0)
            {
                throw ProblemException.NotFound("The ACL does not exist.");
            }
        }

        return row;
    }

    private static Task<Why> ExplainAsync(ConsoleRequest request)
    {
        request.EnsureMayDescribe(AclResourceType.Cluster);
        var (answer, problem) = request.Services.Node.Explain(
            Needed("principal"), request.Query("host") is { Length: > 0 } host ? host : null, Needed("operation"), Needed("resourceType"), request.Query("resourceName") is { Length: > 0 } name ? name : null);
        return answer is null ? throw ProblemException.BadInput(problem ?? "Failed to check the permission.")
            : Task.FromResult(new Why(answer.IsAllowed, $"{(answer.IsAllowed ? "Yes" : "No")}: {answer.Reason}.", answer.Rule, answer.Command));

        string Needed(string name) => request.Query(name) is { Length: > 0 } given ? given : throw ProblemException.BadInput($"'{name}' is required.");
    }

    private static AclRow Of(AclBinding acl) => new(
        AclRow.NameOf(acl.Resource.Type), acl.Resource.Name, AclRow.NameOf(acl.Resource.Pattern), acl.Principal, acl.Host, AclRow.NameOf(acl.Operation), AclRow.NameOf(acl.Permission));

    private static void CheckPrincipal(string? principal)
    {
        if (string.IsNullOrEmpty(principal) || !principal.Contains(':', StringComparison.Ordinal))
        {
            throw ProblemException.BadInput("The principal must have the form User:alice.");
        }
    }

    private static AclBinding[] Parse(GrantBody grant)
    {
        CheckPrincipal(grant.Principal);
        try
        {
            var acls = AclRoles.Grant(
                grant.Principal, grant.ProduceTo ?? [], grant.ConsumeFrom ?? [], grant.Groups ?? [], grant.TransactionalIds ?? []);
            return acls is [] ? throw ProblemException.BadInput("Specify a topic in 'produceTo' or 'consumeFrom'.") : acls;
        }
        catch (ArgumentException error)
        {
            throw ProblemException.BadInput(error.Message);
        }
    }

    private static AclBinding Parse(AclRow row)
    {
        CheckPrincipal(row.Principal);
        var type = Value<AclResourceType>(row.ResourceType, "resource type");
        var resource = type == AclResourceType.Cluster ? AclResource.Cluster : new AclResource(type, row.ResourceName, Value<AclPatternType>(row.PatternType ?? "LITERAL", "pattern type"));
        return new AclBinding(resource, row.Principal, Value<AclOperation>(row.Operation, "operation"), string.IsNullOrEmpty(row.Host) ? "*" : row.Host, Value<AclPermission>(row.Permission ?? "ALLOW", "permission"));
    }

    private static T Value<T>(string? text, string what)
        where T : struct, Enum =>
        Enum.TryParse<T>(text?.Replace("_", "", StringComparison.Ordinal), ignoreCase: true, out var value) && Enum.IsDefined(value) && value.ToString() is not ("Unknown" or "Any" or "Match") && !char.IsAsciiDigit(text![0]) ? value
        : throw ProblemException.BadInput($"Unknown {what} '{text}'.", $"Valid values: {string.Join(", ", Enum.GetValues<T>().Select(static value => AclRow.NameOf(value)).Except(["UNKNOWN", "ANY", "MATCH"]))}.");
}
