using ActorBroker.Connectors.Datagen.Generators;

namespace ActorBroker.Connectors.Datagen.QuickStarts;

/// <summary>
/// Invented people and things, by row number. Addresses and numbers come from ranges that are reserved for examples (RFC 2606, RFC 5737,
/// 555-01xx), so none belongs to a real host or person.
/// </summary>
internal static class SampleValues
{
    private static readonly string[] FirstNames =
    [
        "Amara", "Bastian", "Carmen", "Dmitri", "Elif", "Farid", "Greta", "Hiro", "Imani", "Jonas", "Keiko", "Luca", "Maren", "Nikhil",
        "Odile", "Pavel", "Rosa", "Soren", "Talia", "Umar", "Vera", "Wendell", "Yara",
    ];

    private static readonly string[] LastNames =
    [
        "Abara", "Bergstrom", "Castellano", "Dunmore", "Eriksen", "Fontaine", "Galloway", "Haddad", "Iwasaki", "Jovanovic", "Kowal",
        "Lindqvist", "Mbeki", "Novak", "Okafor", "Petrakis", "Quintero",
    ];

    private static readonly (string City, string State, string Zip)[] Places =
    [
        ("Portland", "OR", "97205"), ("Madison", "WI", "53703"), ("Tucson", "AZ", "85701"), ("Savannah", "GA", "31401"),
        ("Boulder", "CO", "80302"), ("Albany", "NY", "12207"), ("Oakland", "CA", "94607"),
    ];

    private static readonly string[] Networks = ["192.0.2", "198.51.100", "203.0.113"];

    public static string FirstName(int row) => Pick(row, FirstNames);

    public static string LastName(int row) => Pick(row, LastNames);

    public static string FullName(int row) => $"{FirstName(row)} {LastName(row)}";

    public static string UserName(int row) => $"{FirstName(row)}.{LastName(row)}".ToLowerInvariant();

    public static string Email(int row) => $"{UserName(row)}@example.com";

    public static string Phone(int row) => $"202-555-01{row % 100:00}";

    public static string Gender(int row) => Pick(row % FirstNames.Length, "female", "male");

    public static (string City, string State, string Zip) Place(int row) => Pick(row, Places);

    public static string IpAddress(int row) => $"{Pick(row, Networks)}.{1 + (row * 7 % 254)}";

    /// <param name="kind">Distinguishes the rows of different tables.</param>
    public static string Id(char kind, int row) => TextGenerators.Uuid(new() { State = SeededRandom.Derive(kind, row) });

    /// <summary>Returns a number that looks random, but is always the same for a row.</summary>
    public static int Number(int row, int min, int end) => (int)new SeededRandom { State = SeededRandom.Derive(end, row) }.Next(min, end);

    public static T Pick<T>(int row, params T[] values) => values[row % values.Length];

    public static IEnumerable<T> First<T>(int count, Func<int, T> valueInRow) => Enumerable.Range(0, count).Select(valueInRow);
}
