using System.Text.RegularExpressions;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model.Patterns;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ListTransactions, versions 0 to 2 (KIP-664): the transactional ids that this node coordinates, filtered by state and producer id; from 1 by how long a transaction is open (KIP-994), from 2 by a pattern of the id (KIP-1152).
/// Patterns that cannot be matched in linear time, as those that look around, are refused. Errors: COORDINATOR_LOAD_IN_PROGRESS while some may be missing; INVALID_REGULAR_EXPRESSION.
/// </summary>
public sealed class ListTransactionsHandler(Broker broker, TransactionCoordinators transactions)
    : ApiHandler<ListTransactionsRequest>(ListTransactionsRequest.MinVersion, ListTransactionsRequest.MaxVersion)
{
    /// <summary>Kafka has a state more, but never outside its coordinator.</summary>
    private static readonly HashSet<string> States = [.. Enum.GetValues<TransactionState>().Select(static state => state.Name()), "PrepareEpochFence"];

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Describe, ResourceType.TransactionalId)];

    protected override void Handle(RequestContext context, ListTransactionsRequest request)
    {
        if (transactions.Directory.IsLoading)
        {
            context.Complete(new ListTransactionsResponse { ErrorCode = ErrorCode.CoordinatorLoadInProgress });
        }
        else if (!TryParse(request.TransactionalIdPattern, out var pattern))
        {
            context.Complete(new ListTransactionsResponse { ErrorCode = ErrorCode.InvalidRegularExpression });
        }
        else
        {
            context.Complete(new ListTransactionsResponse
            {
                UnknownStateFilters = [.. request.StateFilters.Where(static state => !States.Contains(state))],
                TransactionStates = [.. transactions.Directory.All<TransactionOverview>()
                    .Where(transaction => Passes(transaction, request) && context.Allows(AclOperation.Describe, Resource.TransactionalId(transaction.TransactionalId)))
                    // Behind the rights: how long a pattern takes tells of the ids that it is tried at, and some take long.
                    .Where(transaction => pattern?.IsMatch(transaction.TransactionalId) ?? true)
                    .OrderBy(static transaction => transaction.TransactionalId, StringComparer.Ordinal)
                    .Select(static transaction => new ListTransactionsResponse.TransactionStateData
                    {
                        TransactionalId = transaction.TransactionalId,
                        ProducerId = transaction.ProducerId.Value,
                        TransactionState = transaction.State.Name(),
                    })],
                // A reload may have started while the list was built.
                ErrorCode = transactions.Directory.IsLoading ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.None,
            });
        }
    }

    private bool Passes(TransactionOverview transaction, ListTransactionsRequest request) =>
        (request.StateFilters.Count == 0 || request.StateFilters.Contains(transaction.State.Name()))
        && (request.ProducerIdFilters.Count == 0 || request.ProducerIdFilters.Contains(transaction.ProducerId.Value))
        && (request.DurationFilter < 0 || (transaction.StartMs >= 0 && broker.WallClockMs() - transaction.StartMs > request.DurationFilter));

    /// <param name="pattern">For whole ids; null for all.</param>
    private static bool TryParse(string? text, out Regex? pattern)
    {
        pattern = null;
        if (string.IsNullOrEmpty(text))
        {
            return true;
        }

        try
        {
            pattern = new Regex($@"\A(?:{RegexDialect.FromRe2(text)})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
            return true;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return false;
        }
    }
}
