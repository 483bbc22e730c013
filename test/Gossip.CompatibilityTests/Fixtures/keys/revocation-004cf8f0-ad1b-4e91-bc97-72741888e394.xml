<?xml version="1.0" encoding="utf-8"?>
<revocation version="1">
  <revocationDate>2026-12-25T23:14:40.4931679Z</revocationDate>
  <key id="004cf8f0-ad1b-4e91-bc97-72741888e394" />
  <reason>Schlüssel verloren</reason>
</revocation>