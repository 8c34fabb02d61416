# `biomatch try` writes this file at each start. One certificate may do everything, so it is no policy for an office.
version: trial-1
deployment: trial
purposes:
  # The officers' page has a certificate of its own, which names an officer.
  - name: casework
    legal_basis: consent of those who try it out
    classes: [officer]
    operations: [cases, history]
    galleries: [trial]
    pictures_on_file: true
    senior_rank: 3
    priority: kiosk

  - name: registrar
    legal_basis: consent of those who try it out
    classes: [officer]
    operations: [read, image, cases, history, hold, update, delete]
    galleries: [trial]
    pictures: files
    senior_rank: 3
    priority: kiosk
