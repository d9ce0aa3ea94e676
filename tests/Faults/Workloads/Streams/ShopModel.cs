namespace ActorBroker.FaultHarness;

/// <summary>An order or a payment.</summary>
internal sealed record ShopEvent(int Customer, long Id, long TimeMs);

/// <summary>
/// Computes the output of <see cref="ShopTopology"/> from its input, without the library. A result is "key=value".
/// </summary>
internal sealed class ShopModel
{
    public const int Customers = 200;

    private readonly List<ShopEvent>[] orders = [.. Enumerable.Range(0, Customers).Select(static _ => new List<ShopEvent>())];
    private readonly List<ShopEvent>[] payments = [.. Enumerable.Range(0, Customers).Select(static _ => new List<ShopEvent>())];
    private readonly Dictionary<string, int> totals = [];

    public IEnumerable<string> Totals => totals.Select(static window => $"{window.Key}={window.Value}");

    public IEnumerable<string> Baskets => orders.SelectMany(static customer => customer)
        .GroupBy(static order => WindowOf(order.Customer, order.TimeMs), static order => order.Id)
        .Select(static window => $"{window.Key}={string.Join(',', window)}");

    /// <summary>Returns the pairs that the order completes.</summary>
    public List<string> AddOrder(ShopEvent order)
    {
        orders[order.Customer].Add(order);
        return MatchesOf(order, payments).ConvertAll(payment => Join(order, payment));
    }

    /// <summary>Returns the pairs that the payment completes.</summary>
    public List<string> AddPayment(ShopEvent payment)
    {
        payments[payment.Customer].Add(payment);
        return MatchesOf(payment, orders).ConvertAll(order => Join(order, payment));
    }

    private static List<ShopEvent> MatchesOf(ShopEvent input, List<ShopEvent>[] others) =>
        others[input.Customer].FindAll(other => Math.Abs(other.TimeMs - input.TimeMs) <= ShopTopology.JoinMs);

    private static string WindowOf(int key, long timeMs) => $"{key}@{timeMs - (timeMs % ShopTopology.WindowMs)}";

    private string Join(ShopEvent order, ShopEvent payment)
    {
        var window = WindowOf(order.Customer % ShopTopology.Regions, Math.Max(order.TimeMs, payment.TimeMs));
        totals[window] = totals.GetValueOrDefault(window) + 1;
        return $"{order.Customer}={order.Id}+{payment.Id}";
    }
}
