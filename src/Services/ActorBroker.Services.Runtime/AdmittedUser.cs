using ActorBroker.Model.Access;
using ActorBroker.Model.Security;

namespace ActorBroker.Services.Runtime;

/// <summary>A user whose key or token a service has verified itself.</summary>
/// <param name="HasEntityKey">Whether the key belongs to one Service Bus entity, and acts as the user that set it.</param>
internal sealed record AdmittedUser(
    string Principal, PrincipalGroups Groups, KeyRights Rights = KeyRights.Manage, bool HasEntityKey = false)
{
    public const string MissingRight = "MISSING_RIGHT";

    /// <exception cref="ServiceException">The key lacks the right (401).</exception>
    public void Demand(KeyRights right)
    {
        if (!Rights.HasFlag(right))
        {
            throw new ServiceException(401, MissingRight, $"Unauthorized access. The key needs the right {right}, and has only {Rights}.");
        }
    }
}
